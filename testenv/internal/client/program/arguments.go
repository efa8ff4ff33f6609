package program

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// Inputs is what a program is started with.
type Inputs struct {
	// Command has the program and its arguments, and Env its variables as NAME=VALUE or NAME.
	Command, Env []string
	// Dir is the working directory.
	Dir string
	// IsOfImage says that Command may begin with an argument, because an image has an entry point.
	IsOfImage bool
	// Names are the topics and groups of the test, which are no secrets.
	Names []string
	// Literals returns the parts of a value that the user has written, if values are templates. Nil means that they are not.
	Literals func(template string) []string
}

func (in Inputs) literalsOf(value string) []string {
	if in.Literals == nil {
		return []string{value}
	}
	return in.Literals(value)
}

// Secret is a word in the description of a service that may have a secret.
type Secret struct {
	// Word is the whole text, and Prefix is its beginning that may be shown, such as "--api-key=".
	Word, Prefix string
	// Name is the variable that stands for the rest.
	Name string
}

var (
	// flagName matches a flag without a value. After one dash, a digit or an early capital may begin an attached password.
	flagName = regexp.MustCompile(`^(--[A-Za-z][A-Za-z0-9.-]*|-[a-z]{2,}([A-Z.-][a-z]+)*|-X(m[sx]|ss)\d+[kmgKMG]|-XX:[+-]\w+)$`)
	// usualPFlag matches the flags that begin with -p and are not a password attached to -p, as MySQL takes it.
	usualPFlag = regexp.MustCompile(
		`^-p(ort|ass(word)?|ath|rofile|artitions?|arallel|refix|roducer|rotocol|roperties|ulsar)([A-Z.-][a-z]+)*$`)
	// assignment matches a name with its "=", and the value. The padding of Base64 is no value.
	assignment = regexp.MustCompile(`(?s)^(--?[A-Za-z][\w.:-]*=|[A-Z_]+=|[a-z][a-z._-]*=)([^=].*)$`)
	// namesCredential matches the name of a flag or a header whose value is secret, whatever it looks like.
	namesCredential = regexp.MustCompile(`(?i)pass|pwd|secret|token|key|auth|credential|cookie|\bpin\b`)
	// namesTopic matches a flag whose value is a topic or a group, and topicOrGroup matches such a value.
	namesTopic   = regexp.MustCompile(`(?i)(^-+(in|out)|topics?|group([._-]?id)?|subscription)=?$`)
	topicOrGroup = regexp.MustCompile(`^[\w.,-]+$`)

	// pathOfFile matches a path in {dir}, or that of a script or a configuration, which may exist only in an image.
	pathOfFile = regexp.MustCompile(`^\{dir\}/[\w./{}*-]*$|` +
		`^[\w./-]+\.(py|jar|m?js|ts|rb|php|pl|dll|sh|go|ya?ml|json|toml|properties|conf)$`)
	// plainText matches a small number with its unit, the name of a Java class, and an address on this machine.
	plainText = regexp.MustCompile(`^(\d{1,5}(\.\d{1,3})?[A-Za-z]{0,2}|([a-z]+\.){2,}[A-Z][A-Za-z]*|` +
		`([A-Za-z_]+://)?(localhost|127\.0\.0\.1|0\.0\.0\.0)?(:\d{0,5})?)$`)
	interpreter = regexp.MustCompile(`^(python[0-9.]*|java|node|ruby|php|perl|dotnet|bash|sh)$`)
	// usualWords are subcommands and values that many programs have.
	usualWords = strings.Fields(`true false none auto exec start serve server worker consume consumer produce producer
		earliest latest trace debug info warn warning error json text kafka pulsar rocketmq`)
)

// SecretArguments returns the arguments that are not plainly free of secrets. The n-th word after the program is hidden
// as ARGn, or as the variable that has its value.
func (in Inputs) SecretArguments() (all []Secret) {
	for n, word := range in.Command {
		isProgram := n == 0 && (!in.IsOfImage || strings.HasPrefix(word, "/") || strings.HasPrefix(word, "./"))
		if isProgram {
			continue
		}
		flag, prefix := "", ""
		if n > 0 && flagName.MatchString(in.Command[n-1]) {
			flag = in.Command[n-1]
		}
		// After --password, only what begins like another flag is not the password.
		if m := assignment.FindStringSubmatch(word); m != nil && (!namesCredential.MatchString(flag) || word[0] == '-') {
			flag = m[1]
			prefix = m[1]
		}
		value := word[len(prefix):]
		isModule := n > 1 && in.Command[n-1] == "-m" && strings.HasPrefix(filepath.Base(in.Command[n-2]), "python")
		isFlag := flagName.MatchString(word) && (!strings.HasPrefix(word, "-p") || usualPFlag.MatchString(word))
		if isModule || isFlag || in.IsPlain(flag, value) {
			continue
		}
		all = append(all, Secret{Word: word, Prefix: prefix, Name: in.VariableWith(value, "ARG"+strconv.Itoa(n))})
	}
	return all
}

// IsPlain reports whether the value of a flag, which may be empty, is plainly no secret.
func (in Inputs) IsPlain(flag, value string) bool {
	if pathOfFile.MatchString(value) || in.namesFiles(value) {
		return true
	}
	for _, text := range in.literalsOf(value) {
		isTopic := namesTopic.MatchString(flag) && topicOrGroup.MatchString(text)
		looksPlain := slices.Contains(in.Names, text) || isTopic || IsUsualText(text)
		if len(text) >= minSecret && (!looksPlain || namesCredential.MatchString(flag)) {
			return false
		}
	}
	return true
}

// IsUsualText reports whether a text is a word, a number or an address that many programs are given.
func IsUsualText(text string) bool {
	return slices.Contains(usualWords, strings.ToLower(text)) || plainText.MatchString(text) || IsInterpreter(text)
}

// IsInterpreter reports whether a file name is that of a program which runs scripts.
func IsInterpreter(name string) bool { return interpreter.MatchString(name) }

// namesFiles reports whether a value is the path of an existing file or directory, or a class path of such.
func (in Inputs) namesFiles(value string) bool {
	for _, path := range filepath.SplitList(value) {
		if !filepath.IsAbs(path) {
			path = filepath.Join(in.Dir, path)
		}
		if _, err := os.Stat(strings.TrimSuffix(path, "/*")); err != nil {
			return false
		}
	}
	return true
}

// VariableWith returns the name of the variable of Env that has a value, or else fallback.
func (in Inputs) VariableWith(value, fallback string) string {
	for _, variable := range in.Env {
		name, given, _ := strings.Cut(variable, "=")
		if given == value || IsPassedOn(variable) && os.Getenv(name) == value {
			return name
		}
	}
	return fallback
}

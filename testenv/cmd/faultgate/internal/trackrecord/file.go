package trackrecord

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"github.com/gofrs/flock"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/document"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/outfile"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/results"
)

// Read reads a record. A missing file is an empty record.
func Read(path string) (Record, error) {
	f, err := document.Read(path)
	if errors.Is(err, fs.ErrNotExist) {
		return Record{}, nil
	}
	var r Record
	switch {
	case errors.Is(err, document.ErrEmpty):
		err = fmt.Errorf("%w; restore it, or remove it to begin a new one", err)
	case err == nil:
		r, err = recordOf(f)
	}
	if err != nil {
		return nil, fmt.Errorf("read the track record %s: %w", path, err)
	}
	return r, nil
}

// recordOf rejects files with anything but a record, because other content would be lost when the
// record is written again.
func recordOf(f document.File) (Record, error) {
	if len(f.Documents) == 0 {
		return nil, errors.New("there is no JSON in it; name the file of an earlier --record, or a new one")
	}
	d := f.Documents[0]
	switch {
	case d.Kind != "" && d.Kind != document.Record:
		return nil, fmt.Errorf("it is %s; name the file of an earlier --record, or a new one", d.Kind)
	case d.Err != nil:
		return nil, fmt.Errorf("%w; restore the file", d.Err)
	case f.Beside > 0:
		return nil, fmt.Errorf("line %d is not part of the record; remove the line, or finish the merge that left it", f.Beside)
	case len(f.Documents) > 1:
		return nil, fmt.Errorf("a second list begins in line %d; merge the two lists", f.Documents[1].Line)
	}
	r := Record{}
	if err := json.Unmarshal(d.JSON, &r); err != nil {
		return nil, fmt.Errorf("it is not a list of observed failures: %w", err)
	}
	for _, s := range r {
		if _, err := time.Parse(time.DateOnly, s.Date); err != nil || s.Case == "" {
			return nil, fmt.Errorf("each entry needs a case and a date like 2026-01-31, but one has %q and %q", s.Case, s.Date)
		}
	}
	return r, nil
}

// Note adds the combinations that failed in these controls on this day. It reads the file again,
// because another run may have written to it since this one began.
func Note(path string, controls results.Controls, day time.Time, commit string) error {
	return locked(path, func() error {
		r, err := Read(path)
		if err != nil {
			return err
		}
		return r.With(controls, day, commit).Write(path)
	})
}

// locked calls do while no other run can use the file. It locks the file's directory: the file
// itself is replaced when it is written, and a separate lock file would be left in the
// repository.
func locked(path string, do func() error) error {
	file, err := outfile.Target(path)
	if err != nil {
		return fmt.Errorf("find the track record: %w", err)
	}
	lock := flock.New(filepath.Dir(file), flock.SetFlag(os.O_RDONLY))
	// Some network file systems cannot lock a directory. Go on without the lock then, because two
	// runs rarely end at the same moment.
	if err := lock.Lock(); err == nil {
		defer func() { _ = lock.Unlock() }()
	}
	return do()
}

// Write replaces the file, so that a reader sees either the old record or the new one.
func (r Record) Write(path string) error {
	text, err := json.MarshalIndent(r, "", "  ")
	if err == nil {
		err = outfile.Write(path, append(text, '\n'))
	}
	if err != nil {
		return fmt.Errorf("write the track record: %w", err)
	}
	return nil
}

package hooks

// LibraryRelease returns the library of a testenv.Client, or the library for a broker under it if it is a wrapper.
// The release of a fork or a directory is the one that it is based on. Package testenv sets the function.
var LibraryRelease func(client any, broker string) (module, release string)

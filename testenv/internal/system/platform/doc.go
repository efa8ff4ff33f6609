// Package platform says whether the features of Linux are used. The build tag brokerfault_fallbacks turns them off, so
// that the code for macOS can be tested on Linux.
package platform

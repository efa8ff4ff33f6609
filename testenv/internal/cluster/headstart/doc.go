// Package headstart saves what the first start of a broker found out, so that later starts are
// faster: the list of classes that the broker loads, from which Java creates a class-data
// archive, and the directory that its setup created.
//
// All of it is optional: if something is missing or damaged, a start is slower.
package headstart

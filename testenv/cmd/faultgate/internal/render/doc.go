// Package render lays out reports, comparisons and catalogues for the terminal and as Markdown.
package render

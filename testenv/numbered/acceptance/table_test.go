package acceptance

import (
	"context"
	"database/sql"
	"database/sql/driver"
	"errors"
	"io"
	"slices"
	"sync"

	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
)

// table is a database with one table, and its driver for database/sql. The query is the name of the only column, or "*".
type table struct {
	mu   sync.Mutex
	rows []string
	// err is the error of each query, and cell converts a row to the column's type.
	err     error
	cell    func(row string) driver.Value
	queries int
}

func (d *table) change(change func()) {
	d.mu.Lock()
	defer d.mu.Unlock()
	change()
}

func (d *table) insert(row string) { d.change(func() { d.rows = append(d.rows, row) }) }

func (d *table) upsert(row string) {
	d.change(func() {
		if !slices.Contains(d.rows, row) {
			d.rows = append(d.rows, row)
		}
	})
}

func (d *table) remove(row string) {
	d.change(func() { d.rows = slices.DeleteFunc(d.rows, func(other string) bool { return other == row }) })
}

func (d *table) fail(err error) { d.change(func() { d.err = err }) }

func (d *table) list(context.Context) ([]string, error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.queries++
	return slices.Clone(d.rows), d.err
}

func (d *table) open(c compactedCase) *sql.DB {
	db := sql.OpenDB(d)
	c.t.Cleanup(func() { db.Close() })
	return db
}

func (d *table) Connect(context.Context) (driver.Conn, error) { return d, nil }
func (*table) Driver() driver.Driver                          { return nil }
func (*table) Prepare(string) (driver.Stmt, error)            { return nil, errors.ErrUnsupported }
func (*table) Begin() (driver.Tx, error)                      { return nil, errors.ErrUnsupported }
func (*table) Close() error                                   { return nil }

func (d *table) QueryContext(ctx context.Context, query string, _ []driver.NamedValue) (driver.Rows, error) {
	all, err := d.list(ctx)
	found := &rows{columns: []string{query}, cells: seq.Map(all, func(row string) driver.Value { return row })}
	if query == "*" {
		found.columns = []string{"id", "order_id"}
	}
	if d.cell != nil {
		found.cells = seq.Map(all, d.cell)
	}
	return found, err
}

type rows struct {
	columns []string
	cells   []driver.Value
}

func (r *rows) Columns() []string { return r.columns }
func (*rows) Close() error        { return nil }

func (r *rows) Next(row []driver.Value) error {
	if len(r.cells) == 0 {
		return io.EOF
	}
	row[0] = r.cells[0]
	r.cells = r.cells[1:]
	return nil
}

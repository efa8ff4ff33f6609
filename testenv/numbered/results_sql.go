package numbered

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"strconv"

	"github.com/brokerfault/brokerfault/testenv/internal/support/poll"
)

// FromSQL returns the results that a query lists. The query has one column of any type, with a message's value or its number, and
// args are for its placeholders. A NULL is no result. Open db with the database's own address, and not with that of a
// [testenv.Link], whose faults are meant for the service.
//
// Order the rows by a column that grows with each insert, as in "SELECT order_id FROM charges ORDER BY id". See [FromFunc] for
// what the check of order finds in any other order.
func FromSQL(db *sql.DB, query string, args ...any) Results {
	return Results{func(*Topic) (source, error) {
		if db == nil {
			return source{}, errors.New("FromSQL got a nil *sql.DB")
		}
		list := func(ctx context.Context) ([]string, error) { return queryValues(ctx, db, query, args) }
		return source{name: "the query of FromSQL", list: list}, nil
	}}
}

func queryValues(ctx context.Context, db *sql.DB, query string, args []any) (values []string, _ error) {
	rows, err := db.QueryContext(ctx, query, args...)
	if err != nil {
		return nil, err
	}
	defer rows.Close()
	columns, err := rows.Columns()
	if err != nil {
		return nil, err
	}
	if len(columns) == 0 && !rows.Next() && rows.Err() != nil { // Some drivers report the query's error only with its first row.
		return nil, rows.Err()
	}
	if len(columns) != 1 {
		const format = "it has %d columns %q: select only the one with the message's value or number"
		return nil, poll.Stop(fmt.Errorf(format, len(columns), columns))
	}
	var cell any
	for rows.Next() {
		if err := rows.Scan(&cell); err != nil {
			return nil, err
		}
		if cell != nil {
			values = append(values, textOf(cell))
		}
	}
	return values, rows.Err()
}

// textOf returns a column's value as text. A number has no exponent.
func textOf(cell any) string {
	switch cell := cell.(type) {
	case string:
		return cell
	case []byte:
		return string(cell)
	case int64:
		return strconv.FormatInt(cell, 10)
	case float64:
		return strconv.FormatFloat(cell, 'f', -1, 64)
	case float32:
		return strconv.FormatFloat(float64(cell), 'f', -1, 32)
	}
	return fmt.Sprint(cell)
}

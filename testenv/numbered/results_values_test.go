package numbered

import (
	"errors"
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestErrorOfADriverLosesItsSecrets(t *testing.T) {
	for text, want := range map[string]string{
		`relation "charges" does not exist (SQLSTATE 42P01)`:                      `relation "charges" does not exist (SQLSTATE 42P01)`,
		"dial tcp 127.0.0.1:5432: connection refused":                             "dial tcp 127.0.0.1:5432: connection refused",
		"cannot parse `postgres://shop:s3 cret@db/shop?password=s3cret`: invalid": "cannot [hidden]",
		`parse "postgres://shop:s3/cret@db/shop": invalid port ":s3" after host`:  "[hidden]",
		`open "sqlserver://db?user=shop&password=s3cret" failed`:                  `open "[hidden]" failed`,
		"invalid DSN shop:s3cret@tcp(db:3306)/shop here":                          "invalid DSN [hidden] here",
		`connect to host=db password='s3 \' cret' user=shop`:                      "connect to host=db [hidden] user=shop",
		"connect to Server=db;PWD={s3;cret};UID=shop":                             "connect to Server=db;[hidden];UID=shop",
	} {
		assert.EqualError(t, withoutSecrets(errors.New(text)), want)
	}
}

// This module keeps kfake and further clients out of users' modules. It gets all of its requirements from go.work, so a
// bump needs no change here.
module github.com/brokerfault/brokerfault/testenv/numbered/acceptance

go 1.27.0

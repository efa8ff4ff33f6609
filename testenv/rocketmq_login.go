package testenv

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"

	"github.com/brokerfault/brokerfault/testenv/internal/poll"
	"github.com/brokerfault/brokerfault/testenv/internal/rocketmq"
)

func newUsers() rocketmq.Users {
	return rocketmq.Users{
		Harness: rocketmq.Login{AccessKey: "brokerfault", SecretKey: rand.Text()},
		Client:  rocketmq.Login{AccessKey: "client", SecretKey: rand.Text()},
	}
}

// Credentials returns the access key and the present secret key of the client under test. Both are
// empty without [RocketMQSpec.ACL].
func (r *RocketMQ) Credentials() (accessKey, secretKey string) {
	login := r.login()
	return login.AccessKey, login.SecretKey
}

func (r *RocketMQ) login() rocketmq.Login {
	login := r.users.Client
	if changed := r.secret.Load(); changed != nil {
		login.SecretKey = *changed
	}
	return login
}

// ChangeSecret returns the fault of a secret key that was changed: brokers and proxy reject the
// old one, and [RocketMQ.Credentials] returns the new one. It heals by changing the key back. For a
// client that is given the new key, it is [Fault.Lasting].
func (r *RocketMQ) ChangeSecret() Fault {
	r.requireOwn("ChangeSecret")
	var former, next rocketmq.Login
	change := func(ctx context.Context, to rocketmq.Login) error {
		if running := len(r.runningBrokers()); running < r.brokers {
			return fmt.Errorf("%d of %d brokers run: the others would come back with the former key", running, r.brokers)
		}
		if err := r.onBrokers(func(s rocketmq.Server) error { return s.SetSecret(ctx, to) }); err != nil {
			return err
		}
		r.secret.Store(&to.SecretKey)
		return nil
	}
	return Fault{
		Name: "the client's secret key is changed",
		Apply: func(ctx context.Context) error {
			former = r.login()
			if former == (rocketmq.Login{}) {
				return errors.New("there is no secret key: start RocketMQ with an ACL")
			}
			next = rocketmq.Login{AccessKey: former.AccessKey, SecretKey: rand.Text()}
			return change(ctx, next)
		},
		Bites: func(ctx context.Context) error {
			if err := r.accepts(ctx, next); err != nil {
				return err
			}
			return r.refuses(ctx, former)
		},
		Heal: func(ctx context.Context) error {
			if former == (rocketmq.Login{}) {
				return nil
			}
			if err := change(ctx, former); err != nil {
				return err
			}
			// The proxy still has the other key for a moment.
			_, err := poll.Until(ctx, poll.Options{Budget: r.env.scaled(adminLimit)}, func(ctx context.Context) error {
				return r.accepts(ctx, former)
			})
			return err
		},
	}
}

// accepts returns an error unless proxy and brokers accept a login.
func (r *RocketMQ) accepts(ctx context.Context, login rocketmq.Login) error {
	for _, ask := range r.asked(ctx, login) {
		if err := ask(); err != nil {
			return err
		}
	}
	return nil
}

// refuses returns an error unless proxy and brokers refuse a login.
func (r *RocketMQ) refuses(ctx context.Context, login rocketmq.Login) error {
	for _, ask := range r.asked(ctx, login) {
		switch err := ask(); {
		case err == nil:
			return errors.New("the former secret key is still accepted")
		case !errors.Is(err, rocketmq.ErrLogin):
			return fmt.Errorf("log in with the former secret key: %w", err)
		}
	}
	return nil
}

// asked returns the requests that show whether a login is accepted, one to each broker and one to
// the proxy.
func (r *RocketMQ) asked(ctx context.Context, login rocketmq.Login) []func() error {
	all := []func() error{func() error {
		return rocketmq.FindRoute(ctx, r.Endpoint(), rocketmq.Destination{Topic: rocketmq.Readiness, Login: login})
	}}
	for _, id := range r.runningBrokers() {
		all = append(all, func() error {
			admin, err := r.admin(id)
			if err != nil {
				return err
			}
			admin.Login = login
			_, err = admin.MaxOffset(ctx, rocketmq.Readiness, 0)
			return err
		})
	}
	return all
}

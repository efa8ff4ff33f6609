package link

import "context"

// Settles is for a target that goes wrong if a client is back before the target has dealt with the end
// of its old connection. After the link has reset or ended connections, the next one is forwarded only
// once settled has returned. It gets the target's address, and a context that ends with the link.
func (l *Link) Settles(settled func(ctx context.Context, address string)) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.settled = settled
}

// settling returns the target once it has dealt with what has ended. All new connections wait for that
// together.
func (l *Link) settling(target func() (string, error), settled func(ctx context.Context, address string)) func() (string, error) {
	return func() (string, error) {
		address, err := target()
		if err != nil {
			return "", err
		}
		l.settlement.Lock()
		defer l.settlement.Unlock()
		if l.unsettled.Swap(false) {
			settled(l.life, address)
		}
		return address, nil
	}
}

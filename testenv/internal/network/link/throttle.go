package link

import "time"

// perSecond is how many pieces a throttle writes each second: enough that bytes trickle, but not
// so many that each byte causes a wake-up.
const perSecond = 20

// throttle passes data to write at the shape's rate. It writes a piece after the time that its
// transmission takes, so the receiver sees it at the right time.
func (p *pipe) throttle(data []byte, write func([]byte)) {
	begin := time.Now()
	if p.free.After(begin) {
		begin = p.free
	}
	for len(data) > 0 {
		rate := p.now().rate
		if rate == 0 {
			p.free = time.Time{}
			write(data)
			return
		}
		size := min(int64(len(data)), max(rate/perSecond, 1))
		due := begin.Add(time.Duration(size) * time.Second / time.Duration(rate))
		if !waitUntil(due, p.changedRate) {
			continue
		}
		write(data[:size])
		data = data[size:]
		begin, p.free = due, due
	}
}

# The keys of "faultgate new", with the optional ones in use.
broker: kafka=3.9.2
command: ./service -name 'billing relay' -dir {dir}
env:
  BROKERS: '{brokers}'
  IN_TOPIC: '{in}'
  OUT_TOPIC: '{out}'
  GROUP: '{group}'
in: [orders, refunds]
out: billed
group: billing
message: '{"id":"{id}"}'
tls: true
auth: scram-sha-512
exactly-once: true
ordered: true
accept:
  - claim: sigkill
    check: output/no-loss
    reason: offsets are committed automatically until the next release

# The keys that this release has added.
broker: kafka
command: [./service]
in: orders
out: billed
header:
  reply-to: '{out}'
verify: python3 verify.py {dir}

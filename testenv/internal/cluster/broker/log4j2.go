package broker

// Log4j2 is a configuration of Log4j 2. It writes to standard output, which the runtime saves, except
// for lines that match the property unlogged.
const Log4j2 = `<?xml version="1.0" encoding="UTF-8"?>
<Configuration status="ERROR">
  <RegexFilter regex="${sys:unlogged:-}" useRawMsg="true" onMatch="DENY" onMismatch="NEUTRAL"/>
  <Appenders>
    <Console name="out" target="SYSTEM_OUT">
      <PatternLayout pattern="%d{yyyy-MM-dd'T'HH:mm:ss.SSSXXX} %-5p [%t] %c{1} - %m%n"/>
    </Console>
  </Appenders>
  <Loggers>
    <Root level="info"><AppenderRef ref="out"/></Root>
  </Loggers>
</Configuration>
`

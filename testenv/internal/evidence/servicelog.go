package evidence

// ServiceLogAttr is the attribute with the end of a service's log, as a quoted Go string that keeps its lines.
const ServiceLogAttr = "service_log"

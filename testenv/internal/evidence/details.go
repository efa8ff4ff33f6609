package evidence

// Details explain a verdict to a reader; no decision depends on them. A test reports them as JSON in
// the attribute "details". Reports of earlier versions have none.
type Details struct {
	Series *Series `json:"series,omitempty"`
}

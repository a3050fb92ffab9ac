package scrape

// Value is a number that was found for a metric, and what its place says about it. Whoever reads
// another kind of output makes values, too, and leaves it to a [Choice] which of them are points.
type Value struct {
	Metric string // as the rule names it
	Number float64
	Unit   string // behind the number, such as ms; it may be another word
	Step   Step
	Line   string // the text that the number was read from
	At     int    // where the number begins in it
	End    int64  // the offset in the stream behind the line that completed the value
	Kind   Kind
	Form   Form
	// Label tells values of the same kind and form apart, such as the values of several rows of a
	// table. It is empty where nothing does.
	Label string
	// Objective is set for a test score without a step, which is then counted with the values of that metric.
	Objective string
	// Partial says that the number stood on a progress bar that was not full.
	Partial bool

	hasLooseLabel bool // the label may be anything that the program says before the value
	keepsLast     bool // an earlier value of the same kind does not count
	isAveraged    bool // the mean of all values of the same kind counts
	hasKindWord   bool // the word before the metric's name says the kind: Val Loss for loss

	isFromPattern bool // a pattern of the user found it
	isRenamed     bool // it is a copy under the name of its split: see [Scanner.withTestNames]
	onBar         bool // it stands on a progress bar that is redrawn
	isGuess       bool // it is probably of something else: it stops no trial, and any better value replaces it
	restarts      bool // it is the first of a whole curve that is printed at once
	reorders      bool // it is the first of a list of steps, which replaces the series if that already has the step
	mayBeDeferred bool // it may be a final value: see final.go
	isOnFoldCurve bool // it has a step within a fold that the program names

	stage  stage
	path   []string        // in a table or a document: see path.go
	rivals [][]string      // the paths of other values there that the metric's name matches equally well
	entry  *recordIdentity // in a record with tags and without a step: see record.go
}

// isPair reports whether the value was printed as name=value on standard output. Words before it keep no such value out of the series.
func (v *Value) isPair() bool {
	return v.Form == Assigned|OnStdout && v.At > 0 && v.Line[v.At-1] == '='
}

// Kind says what a value is the value of. A program may print one name for several kinds: for each
// batch and each epoch, for the training and the validation data, for each class and for all.
// Only the values of a metric's highest kind count.
type Kind uint8

// The kinds, from worst to best.
const (
	_            Kind = iota
	Unnamed           // the program printed numbers and nothing else
	Logged            // a logger recorded it, and nothing printed it
	Running           // the values so far, on a progress bar
	Training          // of the training data
	Single            // of one fold, class or row among others
	Other             // the name is a part of a phrase, as accuracy in Model accuracy: 0.8
	Part              // of a batch
	TestedPart        // of a batch of an evaluation
	InTest            // the name is a part of another name, as loss in test/loss
	InValidation      // loss in val/loss
	Whole             // nothing says that the value is of less than the metric
	Mean              // over values that have no step, such as those of folds
	Test              // of the test data
	Validation        // of the validation data
	Reported          // the program reports it on purpose
)

// Form is how a program prints a value. If it prints the same kind of value in two forms, the better
// form counts.
type Form uint8

// The forms, from worst to best. Between two forms there is room for OnStdout: the same form on
// standard output is better than on standard error.
const (
	Synonym  Form = 2 * iota // val_loss in Eval loss: 0.3
	Column                   // under a heading of a table
	Similar                  // val_loss in Val Loss: 0.3
	Spaced                   // loss 0.3
	Named                    // loss: 0.3, also in a dict, an object or a table
	Assigned                 // loss=0.3, and what a pattern finds

	OnStdout Form = 1
)

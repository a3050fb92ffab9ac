package storetest

import (
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"sync"
	"testing"
	"time"

	"swath/coordinator"
	"swath/coordinator/curves"
	"swath/sweeps"
)

// TestMetricStore verifies the contract of coordinator.MetricStore. open works as for [TestStore].
func TestMetricStore(t *testing.T, open func(t *testing.T, home string) coordinator.MetricStore) {
	runOnNewStores(t, open, []contract[coordinator.MetricStore]{
		{"EmptyStoreAnswers", testNoPoints},
		{"PointsComeBackAsTheyWere", testPointsRoundTrip},
		{"TimesComeBackToTheMillisecond", testPointTimes},
		{"RepeatedPointsAreSkipped", testDuplicatePointsAreSkipped},
		{"GapIsRefused", testGapIsRefused},
		{"PointsWithoutNumbersComeLast", testUnnumberedPointsComeLast},
		{"BatchesOfOneCallBuildOnEachOther", testMultiBatchAppend},
		{"AttemptsDoNotMix", testAttemptsAreIsolated},
		{"AllMetricsAreReadByName", testMetricsReadInNameOrder},
		{"ReadStopsWhenTold", testReadStopsEarly},
		{"PointsAreCopied", testPointCopies},
		{"LongSeriesInAppendsOfAnySize", testLongSeries},
		{"ManyMetrics", testManyMetrics},
		{"SeriesBeginsAnew", testSeriesRestart},
		{"ResumedAttemptInheritsPoints", testResumedAttemptInheritsPoints},
		{"RemovedPointsAreGone", testRemovedPoints},
		{"ConcurrentAppendsAndReads", testConcurrentAppends},
	})
	t.Run("ReopenedStoreHasEverything", func(t *testing.T) { testReopenMetrics(t, open) })
}

var attemptOne = ref("s1", 0, 1)

func ref(sweep sweeps.SweepID, index int64, attempt int) sweeps.AttemptRef {
	return sweeps.AttemptRef{TrialKey: sweeps.TrialKey{Sweep: sweep, Index: index}, Attempt: attempt}
}

// makeSeries returns n points of a metric from a step on.
func makeSeries(metric string, from, n int) []sweeps.Point {
	list := make([]sweeps.Point, n)
	for i := range list {
		step := from + i
		list[i] = sweeps.Point{
			Metric: metric, Step: int64(step), Value: 1 / float64(step+1),
			Time: baseTime.Truncate(time.Millisecond).Add(time.Duration(step) * time.Second),
		}
	}
	return list
}

func appendPoints(t *testing.T, s coordinator.MetricStore, wantCount int64, r sweeps.AttemptRef, first int64, points []sweeps.Point) {
	t.Helper()
	next, err := s.Append([]curves.Batch{{Ref: r, First: first, Points: points}})
	if err != nil {
		t.Fatalf("append %d points of %s at %d: %v", len(points), r, first, err)
	}
	assertEqual(t, fmt.Sprintf("points of %s after an append at %d", r, first), next, []int64{wantCount})
}

func readPoints(t *testing.T, s coordinator.MetricStore, r sweeps.AttemptRef, metric string) []sweeps.Point {
	t.Helper()
	var list []sweeps.Point
	if err := s.Read(r, metric, func(p sweeps.Point) bool { list = append(list, p); return true }); err != nil {
		t.Fatalf("read %q of %s: %v", metric, r, err)
	}
	return list
}

// assertSamePoints compares values bit by bit: a NaN must have the same bits, and 0 differs from -0.
func assertSamePoints(t *testing.T, what string, got, want []sweeps.Point) {
	t.Helper()
	if len(got) != len(want) {
		t.Errorf("%s: %d points, want %d", what, len(got), len(want))
		return
	}
	for i, g := range got {
		w := want[i]
		if g.Metric != w.Metric || g.Step != w.Step || math.Float64bits(g.Value) != math.Float64bits(w.Value) || !g.Time.Equal(w.Time) ||
			g.Partial != w.Partial || g.Result != w.Result || g.Rewound != w.Rewound || g.HasEpoch != w.HasEpoch || g.Epoch != w.Epoch || g.LineEpoch != w.LineEpoch {
			t.Errorf("%s: point %d is %+v, want %+v", what, i, g, w)
			return
		}
	}
}

// verifyAttempt compares everything that a store returns about an attempt with the attempt's points.
func verifyAttempt(t *testing.T, s coordinator.MetricStore, r sweeps.AttemptRef, points []sweeps.Point) {
	t.Helper()
	byName := map[string][]sweeps.Point{}
	want := map[string]sweeps.Summary{}
	var names []string
	for _, p := range points {
		if byName[p.Metric] == nil {
			names = append(names, p.Metric)
		}
		byName[p.Metric] = append(byName[p.Metric], p)
		want[p.Metric] = want[p.Metric].Add(p)
	}
	slices.Sort(names)
	var all []sweeps.Point
	for _, name := range names {
		assertSamePoints(t, fmt.Sprintf("metric %q of %s", name, r), readPoints(t, s, r, name), byName[name])
		all = append(all, byName[name]...)
	}
	assertSamePoints(t, fmt.Sprintf("all metrics of %s", r), readPoints(t, s, r, ""), all)
	got, err := s.Summaries(r)
	if err != nil {
		t.Fatalf("summaries of %s: %v", r, err)
	}
	assertEqual(t, fmt.Sprintf("summaries of %s", r), got, want)
}

func testNoPoints(t *testing.T, s coordinator.MetricStore) {
	verifyAttempt(t, s, attemptOne, nil)
	assertEqual(t, "points of a metric that is not there", len(readPoints(t, s, attemptOne, "loss")), 0)
	if next, err := s.Append(nil); err != nil || len(next) != 0 {
		t.Errorf("append of nothing: %v, %v", next, err)
	}
	appendPoints(t, s, 0, attemptOne, 0, nil)
	verifyAttempt(t, s, attemptOne, nil)
}

func testPointsRoundTrip(t *testing.T, s coordinator.MetricStore) {
	points := makeSeries("loss", 0, 3)
	values := []float64{
		math.NaN(), math.Float64frombits(0x7ff8000000000bad), math.Inf(1), math.Inf(-1), 0, math.Copysign(0, -1),
		math.SmallestNonzeroFloat64, math.MaxFloat64, -math.MaxFloat64, 0.1, 0.2, 0.3, 1e22, 1e23, 123456789012345678,
		float64(float32(0.1)), -0.6931, math.Pi, 1 << 53, 1<<53 - 1, -1e-9, math.NaN(),
	}
	steps := []int64{math.MaxInt64, math.MinInt64, 0, -1, 5, 5, 4, math.MaxInt64, 1 << 40}
	for i, v := range values {
		points = append(points, sweeps.Point{
			Metric: "odd", Step: steps[i%len(steps)], Value: v,
			Time: baseTime.Truncate(time.Millisecond).AddDate(i*13, 0, 0).Add(-time.Duration(i) * time.Millisecond),
		})
	}
	points = append(points, sweeps.Point{Metric: "no time", Value: 1})
	for i := range 20 {
		points = append(points, sweeps.Point{Metric: "bar", Step: int64(i), Value: 0.5, Time: baseTime.Truncate(time.Millisecond), Partial: i%3 > 0, Rewound: i%6 == 3})
	}
	for i := range int64(300) {
		p := sweeps.Point{Metric: "fractions", Step: i, Value: 0.5, Time: baseTime.Truncate(time.Millisecond)}
		if i%7 != 6 {
			p.HasEpoch, p.Epoch = true, float64(i)/3
		} else if i%2 == 0 {
			p.LineEpoch = 1 + float64(i-6)/3
		}
		points = append(points, p)
	}
	points = append(points, sweeps.Point{Metric: "returned", Value: 1, Time: baseTime.Truncate(time.Millisecond), Result: true})
	appendPoints(t, s, int64(len(points)), attemptOne, 0, points)
	verifyAttempt(t, s, attemptOne, points)
	if got := readPoints(t, s, attemptOne, "no time"); len(got) != 1 || !got[0].Time.IsZero() {
		t.Errorf("the zero time came back as %v", got)
	}
}

func testSeriesRestart(t *testing.T, s coordinator.MetricStore) {
	const long = 10_000
	first := append(makeSeries("loss", 0, long), makeSeries("acc", 0, 3)...)
	appendPoints(t, s, long+3, attemptOne, 0, first)
	again := makeSeries("loss", 5, 3)
	again[1].Anew = true
	want := append(makeSeries("loss", 6, 2), makeSeries("acc", 0, 3)...)
	for range 2 { // a repetition changes nothing
		appendPoints(t, s, long+6, attemptOne, long+3, again)
		verifyAttempt(t, s, attemptOne, want)
	}
	more := makeSeries("loss", 8, long)
	appendPoints(t, s, 2*long+6, attemptOne, long+6, more)
	verifyAttempt(t, s, attemptOne, append(want, more...))
}

// An attempt whose trainer resumed from its own checkpoint directory has the whole curve. An attempt that started over has
// only its own points.
func testResumedAttemptInheritsPoints(t *testing.T, s coordinator.MetricStore) {
	const long = 5000 // more than a block
	attempt := func(n int) sweeps.AttemptRef { return sweeps.AttemptRef{TrialKey: attemptOne.TrialKey, Attempt: n} }
	first := makeSeries("loss", 1, long)
	appendPoints(t, s, long, attempt(1), 0, first)
	// Attempt 2 reported nothing. Attempt 3 resumes shortly before the step where the first ended.
	more := makeSeries("loss", long-10, 20)
	for range 2 { // a repetition changes nothing
		appendPoints(t, s, 20, attempt(3), 0, more)
		verifyAttempt(t, s, attempt(3), append(slices.Clone(first[:long-11]), more...))
	}
	verifyAttempt(t, s, attempt(1), first)
	// A metric continues nothing if it is new in the later attempt, or if it begins at the same step as before.
	anew := append(makeSeries("acc", 7, 3), makeSeries("loss", 1, 5)...)
	appendPoints(t, s, 8, attempt(4), 0, anew)
	verifyAttempt(t, s, attempt(4), anew)
}

func testPointTimes(t *testing.T, s coordinator.MetricStore) {
	points := makeSeries("loss", 0, 50)
	for i := range points {
		points[i].Time = points[i].Time.Add(time.Duration(i*37) * 10 * time.Microsecond)
	}
	appendPoints(t, s, 50, attemptOne, 0, points)
	for i, p := range readPoints(t, s, attemptOne, "loss") {
		if d := points[i].Time.Sub(p.Time); d < 0 || d >= time.Millisecond {
			t.Errorf("point %d: time %v came back as %v", i, points[i].Time, p.Time)
		}
	}
}

func testDuplicatePointsAreSkipped(t *testing.T, s coordinator.MetricStore) {
	points := append(makeSeries("loss", 0, 5), makeSeries("accuracy", 0, 5)...)
	appendPoints(t, s, 6, attemptOne, 0, points[:6])
	appendPoints(t, s, 6, attemptOne, 0, points[:6]) // all of them again
	appendPoints(t, s, 6, attemptOne, 2, points[2:4])
	appendPoints(t, s, 6, attemptOne, 6, nil)
	appendPoints(t, s, 9, attemptOne, 3, points[3:9]) // half of them new
	appendPoints(t, s, 10, attemptOne, 0, points)
	// Recorded points stay, even if a repeated batch has other points.
	appendPoints(t, s, 10, attemptOne, 0, makeSeries("other", 100, 10))
	verifyAttempt(t, s, attemptOne, points)
}

func testGapIsRefused(t *testing.T, s coordinator.MetricStore) {
	points := makeSeries("loss", 0, 10)
	appendPoints(t, s, 0, attemptOne, 1, points[1:])
	appendPoints(t, s, 4, attemptOne, 0, points[:4])
	appendPoints(t, s, 4, attemptOne, 5, points[5:])
	appendPoints(t, s, 4, attemptOne, math.MaxInt64, points[5:])
	appendPoints(t, s, 4, attemptOne, -1, points)
	verifyAttempt(t, s, attemptOne, points[:4])
	appendPoints(t, s, 10, attemptOne, 4, points[4:])
	verifyAttempt(t, s, attemptOne, points)
}

func testUnnumberedPointsComeLast(t *testing.T, s coordinator.MetricStore) {
	points := makeSeries("loss", 0, 10)
	appendPoints(t, s, 2, attemptOne, curves.AfterRecorded, points[:2])
	appendPoints(t, s, 5, attemptOne, 0, points[:5])
	appendPoints(t, s, 10, attemptOne, curves.AfterRecorded, points[5:])
	verifyAttempt(t, s, attemptOne, points)
}

func testMultiBatchAppend(t *testing.T, s coordinator.MetricStore) {
	a, b := ref("s1", 3, 1), ref("s2", 3, 1)
	points := makeSeries("loss", 0, 10)
	next, err := s.Append([]curves.Batch{
		{Ref: a, First: 0, Points: points[:3]},
		{Ref: b, First: 1, Points: points[1:]}, // a gap
		{Ref: a, First: 3, Points: points[3:5]},
		{Ref: a, First: 8, Points: points[8:]}, // a gap
		{Ref: b, First: 0, Points: points[:2]},
		{Ref: a, First: 4, Points: points[4:7]},
		{Ref: b, First: 2, Points: nil},
	})
	if err != nil {
		t.Fatal(err)
	}
	assertEqual(t, "points of each batch's attempt", next, []int64{3, 0, 5, 5, 2, 7, 2})
	verifyAttempt(t, s, a, points[:7])
	verifyAttempt(t, s, b, points[:2])
}

func testAttemptsAreIsolated(t *testing.T, s coordinator.MetricStore) {
	refs := []sweeps.AttemptRef{
		ref("s", 0, 1), ref("s", 0, 2), ref("s", 0, 256), ref("s", 1, 1), ref("s", 256, 1), ref("s", math.MaxInt64, 1),
		ref("s1", 0, 1), ref("s\x00", 0, 1),
	}
	for i, r := range refs {
		appendPoints(t, s, int64(i+1), r, 0, makeSeries(fmt.Sprintf("metric %d", i%3), 10*i, i+1))
	}
	for i, r := range refs {
		verifyAttempt(t, s, r, makeSeries(fmt.Sprintf("metric %d", i%3), 10*i, i+1))
	}
}

func testMetricsReadInNameOrder(t *testing.T, s coordinator.MetricStore) {
	var points []sweeps.Point
	for _, name := range []string{"z", "a", "m", "a/b", "Z", "é", "loss", "loss2"} {
		points = append(points, makeSeries(name, len(points), 2)...)
	}
	// Recorded one by one and interleaved, read series by series.
	rand.New(rand.NewPCG(3, 3)).Shuffle(len(points), func(i, j int) { points[i], points[j] = points[j], points[i] })
	for i := range points {
		appendPoints(t, s, int64(i+1), attemptOne, int64(i), points[i:i+1])
	}
	verifyAttempt(t, s, attemptOne, points)
}

func testReadStopsEarly(t *testing.T, s coordinator.MetricStore) {
	points := append(makeSeries("a", 0, 3000), makeSeries("b", 0, 10)...)
	appendPoints(t, s, 3010, attemptOne, 0, points)
	for _, metric := range []string{"", "a"} {
		for _, stop := range []int{1, 2, 1023, 1024, 1025, 3000} {
			seen := 0
			if err := s.Read(attemptOne, metric, func(sweeps.Point) bool { seen++; return seen < stop }); err != nil {
				t.Fatal(err)
			}
			assertEqual(t, "points before the stop", seen, stop)
		}
	}
}

func testPointCopies(t *testing.T, s coordinator.MetricStore) {
	points := makeSeries("loss", 0, 10)
	given := slices.Clone(points)
	appendPoints(t, s, 6, attemptOne, 0, given[:6])
	clear(given[:6])
	appendPoints(t, s, 10, attemptOne, 6, given[6:])
	clear(given)
	verifyAttempt(t, s, attemptOne, points)
}

func testLongSeries(t *testing.T, s coordinator.MetricStore) {
	r := rand.New(rand.NewPCG(5, 5))
	noise := make([]sweeps.Point, 9000)
	at := baseTime.Truncate(time.Millisecond)
	for i := range noise {
		at = at.Add(time.Duration(40+r.IntN(20)) * time.Millisecond)
		value := math.Exp(-float64(i)/3000) + 0.1*r.NormFloat64()
		switch {
		case i%2 == 0:
			noise[i].Metric, value = "loss", float64(float32(value))
		case i%5 == 0:
			noise[i].Metric, value = "accuracy", math.Round(value*1e4)/1e4
		default:
			noise[i].Metric = "noise"
		}
		if i > 8000 && i < 8400 {
			value = math.NaN()
		}
		noise[i].Step, noise[i].Value, noise[i].Time = int64(i/3), value, at
	}
	sizes := []int{1, 1, 2, 7, 63, 64, 65, 127, 128, 129, 500, 1023, 1024, 1025, 3000}
	for done := 0; done < len(noise); {
		n := min(sizes[r.IntN(len(sizes))], len(noise)-done)
		appendPoints(t, s, int64(done+n), attemptOne, int64(done), noise[done:done+n])
		done += n
	}
	verifyAttempt(t, s, attemptOne, noise)
	// Append single points, several times as many as a store may collect in one block.
	single := ref("s1", 1, 1)
	for i, p := range noise[:1100] {
		p.Metric = "loss"
		noise[i] = p
		appendPoints(t, s, int64(i+1), single, int64(i), noise[i:i+1])
	}
	verifyAttempt(t, s, single, noise[:1100])
}

func testManyMetrics(t *testing.T, s coordinator.MetricStore) {
	var points []sweeps.Point
	for step := range 3 {
		for m := range 300 {
			points = append(points, makeSeries(fmt.Sprintf("layer %d", m), step, 1)...)
		}
	}
	appendPoints(t, s, 450, attemptOne, 0, points[:450])
	appendPoints(t, s, 900, attemptOne, 450, points[450:])
	verifyAttempt(t, s, attemptOne, points)
}

func testConcurrentAppends(t *testing.T, s coordinator.MetricStore) {
	const writers, total, size = 4, 1200, 60
	points := makeSeries("loss", 0, total)
	var wg sync.WaitGroup
	for w := range writers {
		r := ref("s1", int64(w/2), 1) // two writers send the same points
		wg.Go(func() {
			for first := 0; first < total; first += size {
				next, err := s.Append([]curves.Batch{{Ref: r, First: int64(first), Points: points[first : first+size]}})
				if err != nil || next[0] < int64(first+size) {
					t.Errorf("append at %d: %v, %v", first, next, err)
					return
				}
			}
		})
		wg.Go(func() {
			for range 20 {
				n := 0
				err := s.Read(r, "loss", func(p sweeps.Point) bool {
					if p.Step != int64(n) {
						t.Errorf("point %d comes at place %d", p.Step, n)
						return false
					}
					n++
					return true
				})
				if err != nil {
					t.Errorf("read: %v", err)
				}
			}
		})
	}
	wg.Wait()
	verifyAttempt(t, s, ref("s1", 0, 1), points)
	verifyAttempt(t, s, ref("s1", 1, 1), points)
}

func testReopenMetrics(t *testing.T, open func(t *testing.T, home string) coordinator.MetricStore) {
	home := t.TempDir()
	var points []sweeps.Point
	for round := range 4 {
		s := open(t, home)
		verifyAttempt(t, s, attemptOne, points)
		more := append(makeSeries("loss", round*700, 700), makeSeries(fmt.Sprintf("metric %d", round), 0, 5)...)
		first := int64(len(points))
		points = append(points, more...)
		appendPoints(t, s, int64(len(points)), attemptOne, first, more)
		closeStore(t, s)
	}
}

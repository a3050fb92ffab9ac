package data

// figure is one class of the synthetic set: a plane figure of area 1 around the origin. x points to the right and
// y down.
type figure struct {
	name     string
	contains func(x, y float64) bool
}

// maxFigureRadius is the distance from the origin to the farthest point of any figure, a corner of the checkerboard.
const maxFigureRadius = 0.95

// The lengths below follow from the area of 1.
const (
	crossHalf  = 0.6708203932499369 // half of sqrt(9/5): five of the nine cells of a 3x3 grid are filled
	crossThird = crossHalf * 2 / 3  // side of a cell
	barsHalf   = 0.6454972243679028 // half of sqrt(5/3): three of five stripes are filled
	barsFifth  = barsHalf * 2 / 5   // width of a stripe
)

// figures are the classes, in the order of their labels.
var figures = []figure{
	{"circle", func(x, y float64) bool {
		return dot(x, x, y, y) < 0.3183098861837907 // r² = 1/pi
	}},
	{"square", func(x, y float64) bool {
		return isAbsBelow(x, 0.5) && isAbsBelow(y, 0.5)
	}},
	{"triangle", func(x, y float64) bool { // equilateral: three half planes at the inradius 27^(-1/4) from the centre
		const inradius, sin60 = 0.43869133765083085, 0.8660254037844386
		return y < inradius && dot(sin60, x, -0.5, y) < inradius && dot(-sin60, x, -0.5, y) < inradius
	}},
	{"cross", func(x, y float64) bool {
		inHorizontalBar := isAbsBelow(x, crossHalf) && isAbsBelow(y, crossThird/2)
		inVerticalBar := isAbsBelow(x, crossThird/2) && isAbsBelow(y, crossHalf)
		return inHorizontalBar || inVerticalBar
	}},
	{"ring", func(x, y float64) bool { // the inner radius is 0.6 of the outer one
		r2 := dot(x, x, y, y)
		return r2 > 0.17904931097838226 && r2 < 0.49735919716217296
	}},
	{"star", func(x, y float64) bool { // a pentagram: the points inside at least four of its five lines
		const line = 0.29165920143021 // distance of the lines from the centre: cos 72° times the circumradius 0.94383
		outside := 0
		for _, n := range starNormals {
			if dot(n[0], x, n[1], y) >= line {
				outside++
			}
		}
		return outside <= 1
	}},
	{"elbow", func(x, y float64) bool {
		return isAbsBelow(x, crossHalf) && isAbsBelow(y, crossHalf) && (x < crossThird-crossHalf || y > crossHalf-crossThird)
	}},
	{"horizontal-bars", func(x, y float64) bool {
		return isAbsBelow(x, barsHalf) && isAbsBelow(y, barsHalf) && int((y+barsHalf)/barsFifth)%2 == 0
	}},
	{"vertical-bars", func(x, y float64) bool {
		return isAbsBelow(x, barsHalf) && isAbsBelow(y, barsHalf) && int((x+barsHalf)/barsFifth)%2 == 0
	}},
	{"checkerboard", func(x, y float64) bool {
		return isAbsBelow(x, crossHalf) && isAbsBelow(y, crossHalf) &&
			(int((x+crossHalf)/crossThird)+int((y+crossHalf)/crossThird))%2 == 0
	}},
}

// starNormals are the directions of the pentagram's points, which are also the normals of its lines.
var starNormals = [5][2]float64{
	{0, -1},
	{0.9510565162951535, -0.3090169943749474},
	{0.5877852522924731, 0.8090169943749475},
	{-0.5877852522924731, 0.8090169943749475},
	{-0.9510565162951535, -0.3090169943749474},
}

func isAbsBelow(v, half float64) bool { return v > -half && v < half }

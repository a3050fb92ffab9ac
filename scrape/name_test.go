package scrape_test

import (
	"strings"
	"testing"

	"swath/scrape"
)

// A mean at the end may be of the steps, or of something else. The curve stays.
func TestMeanBehindACurve(t *testing.T) {
	const printed = "Step 1 | loss=0.5\nStep 2 | loss=0.4\nAverage loss=0.45\n"
	points, _, err := scrape.ReadAll([]scrape.Rule{{Name: "loss"}}, strings.NewReader(printed), strings.NewReader(""))
	if err != nil {
		t.Fatal(err)
	}
	if len(points) != 2 || points[1].Value != 0.4 {
		t.Errorf("read %v", points)
	}
}

// Names in capitals and small letters, with squares and with a limit behind them.
func TestNamesAsProgramsSpellThem(t *testing.T) {
	for _, tc := range []struct {
		metric, printed string
		want            float64
	}{
		{"IoU", "IoU: 0.62", 0.62},
		{"iou", "IoU: 0.62", 0.62},
		{"mIoU", "mIoU=0.62", 0.62},
		{"IoU", "IoU car: 0.81\nIoU person: 0.43\nmIoU: 0.62", 0.62},
		{"EpRet", "EpRet: 2", 2},
		{"r2", "R^2 on the test set: 0.87", 0.87},
		{"r2_score", "R² score: 0.87", 0.87},
		{"mAP", "mAP@0.5: 0.582\nmAP: 0.371", 0.371},
		{"mAP", "mAP@0.5: 0.582", 0.582},
		{"SPS", "charts/SPS: 500", 500},
		{"hits@10", "MRR: 0.300, Hits@1: 0.2, Hits@10: 0.5", 0.5},
		{"hits@1", "Hits @10: 0.5\nHits @3: 0.3\nHits @1: 0.2", 0.2},
		{"cost", "12/21/26 - 06:30.10AM, iter: 001, cost: 0.014646", 0.014646},
		{"conflicts", "c conflicts             : 5276   (7.2 / sec)\nc decisions/conflicts   : 1.21", 5276},
		{"kappa", "Cohen's kappa: 0.8", 0.8},
		{"bbox_mAP", "coco/bbox_mAP: 0.371  coco/bbox_mAP_50: 0.582", 0.371},
		{"mAP@0.5", "mAP@0.5: 0.582\nmAP: 0.371", 0.582},
	} {
		points, _, err := scrape.ReadAll([]scrape.Rule{{Name: tc.metric}}, strings.NewReader(tc.printed+"\n"), strings.NewReader(""))
		if err != nil {
			t.Fatal(err)
		}
		if len(points) != 1 || points[0].Value != tc.want {
			t.Errorf("%s in %q: %v, want %g", tc.metric, tc.printed, points, tc.want)
		}
	}
}

// A program may print nothing but a number, on either stream.
func TestNumberOnStandardError(t *testing.T) {
	points, _, err := scrape.ReadAll([]scrape.Rule{{Name: "PSNR"}}, strings.NewReader(""), strings.NewReader("24.8082"))
	if err != nil || len(points) != 1 || points[0].Value != 24.8082 {
		t.Errorf("read %v, %v", points, err)
	}
}

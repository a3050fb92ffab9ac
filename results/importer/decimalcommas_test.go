package importer

import "testing"

func TestExportWithDecimalCommas(t *testing.T) {
	got, err := fromCSV("trial,index,state,best.loss,ended\na,0,finished,\"0,61\",\n", 0, nil)
	if err != nil {
		t.Fatal(err)
	}
	if loss := got.rows[0][3]; loss != 0.61 {
		t.Errorf("got the loss %#v, want 0.61", loss)
	}
}

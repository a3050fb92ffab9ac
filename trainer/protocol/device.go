package protocol

import "encoding/json"

// deviceKey is the key of a [DeviceReport]. Its underscore keeps it apart from metrics.
const deviceKey = "_device"

// DeviceReport describes how a built-in trainer deviated from training on one device. It is a line of the report file, so it moves to the
// next attempt with the checkpoint.
type DeviceReport struct {
	Fallback string `json:"fallback,omitempty"` // where and why the trainer could not use its optional GPU
	Changed  bool   `json:"changed,omitempty"`  // it resumed from a checkpoint of another kind of device
}

// ReportDevice adds to the trial's device report.
func (s *Session) ReportDevice(report DeviceReport) error {
	if s.ReportPath == "" {
		return nil
	}
	line, err := json.Marshal(map[string]DeviceReport{deviceKey: report})
	if err != nil {
		return err
	}
	return s.appendLine(append(line, '\n'))
}

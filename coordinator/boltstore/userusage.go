package boltstore

import (
	"encoding/json"
	"fmt"
	"strings"

	"go.etcd.io/bbolt"

	"swath/sweeps"
)

// addUserUsage adds to the per-user usage totals.
func addUserUsage(tx *bbolt.Tx, list []sweeps.DailyUsage) error {
	if len(list) == 0 {
		return nil
	}
	bucket, err := tx.CreateBucketIfNotExists(userUsageBucket)
	if err != nil {
		return err
	}
	for _, u := range list {
		key := []byte(u.Day + "\x00" + u.By)
		var before sweeps.DailyUsage
		if old := bucket.Get(key); old != nil {
			if err := json.Unmarshal(old, &before); err != nil {
				return fmt.Errorf("the usage of %q on %s: %w", u.By, u.Day, err)
			}
		}
		record, err := json.Marshal(sweeps.DailyUsage{Trials: before.Trials + u.Trials, Slots: before.Slots + u.Slots, GPUs: before.GPUs + u.GPUs})
		if err != nil {
			return err
		}
		if err := bucket.Put(key, record); err != nil {
			return err
		}
	}
	return nil
}

// DailyUsage returns per-user usage; it implements coordinator.Store.
func (s *stateStore) DailyUsage(from string) (list []sweeps.DailyUsage, err error) {
	err = s.f.view(func(tx *bbolt.Tx) error {
		list = nil
		bucket := tx.Bucket(userUsageBucket)
		if bucket == nil {
			return nil
		}
		c := bucket.Cursor()
		for k, v := c.Seek([]byte(from)); k != nil; k, v = c.Next() {
			day, by, _ := strings.Cut(string(k), "\x00")
			used := sweeps.DailyUsage{By: by, Day: day}
			if err := json.Unmarshal(v, &used); err != nil {
				return newDamagedError(s.f.path, fmt.Sprintf("the usage of %q on %s: %v", by, day, err))
			}
			list = append(list, used)
		}
		return nil
	})
	return list, err
}

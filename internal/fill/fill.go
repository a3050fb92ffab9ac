// Package fill makes test values in which every field is set, so that a round trip notices a field that a conversion omits.
package fill

import (
	"fmt"
	"reflect"
	"time"
)

var start = time.Date(2024, 2, 29, 23, 59, 59, 123456789, time.UTC)

// New returns a value whose fields all have different values. It skips the fields whose struct tag with the given key is "-", and fails
// for a field of an unknown kind.
func New[T any](tag string) (*T, error) {
	v := new(T)
	return v, (&filler{tag: tag}).fill(reflect.ValueOf(v).Elem())
}

type filler struct {
	tag string
	n   int // how many values were set
}

func (f *filler) fill(v reflect.Value) error {
	f.n++
	if v.Type() == reflect.TypeFor[time.Time]() {
		v.Set(reflect.ValueOf(start.Add(time.Duration(f.n) * (time.Hour + time.Nanosecond))))
		return nil
	}
	switch v.Kind() {
	case reflect.String:
		v.SetString(fmt.Sprintf("text %d", f.n))
	case reflect.Int, reflect.Int32, reflect.Int64:
		v.SetInt(int64(f.n))
	case reflect.Float64:
		v.SetFloat(float64(f.n) + 0.1)
	case reflect.Bool:
		v.SetBool(true)
	case reflect.Slice:
		v.Set(reflect.MakeSlice(v.Type(), 3, 3))
		for i := range v.Len() {
			if err := f.fill(v.Index(i)); err != nil {
				return err
			}
		}
	case reflect.Uint8, reflect.Uint32, reflect.Uint64:
		v.SetUint(uint64(f.n))
	case reflect.Map:
		v.Set(reflect.MakeMap(v.Type()))
		for range 2 {
			key, value := reflect.New(v.Type().Key()).Elem(), reflect.New(v.Type().Elem()).Elem()
			if err := f.fill(key); err != nil {
				return err
			}
			if err := f.fill(value); err != nil {
				return err
			}
			v.SetMapIndex(key, value)
		}
	case reflect.Struct:
		for i := range v.NumField() {
			if v.Type().Field(i).Tag.Get(f.tag) == "-" {
				continue
			}
			if err := f.fill(v.Field(i)); err != nil {
				return fmt.Errorf("%s: %w", v.Type().Field(i).Name, err)
			}
		}
	case reflect.Pointer:
		v.Set(reflect.New(v.Type().Elem()))
		return f.fill(v.Elem())
	case reflect.Interface:
		v.Set(reflect.ValueOf(int64(f.n)))
	default:
		return fmt.Errorf("cannot fill a %s; add its kind to package fill", v.Type())
	}
	return nil
}

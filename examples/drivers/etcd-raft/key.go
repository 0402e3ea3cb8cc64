package main

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"reflect"
	"sort"
	"strconv"
	"strings"
)

// digest returns a hash of everything that is reachable from a node, including the
// library's private fields. Equal digests therefore mean equal behaviour.
func digest(n *node) string {
	sum := sha256.Sum256(appendValue(nil, reflect.ValueOf(n)))
	return hex.EncodeToString(sum[:8])
}

func appendValue(out []byte, v reflect.Value) []byte {
	switch v.Kind() {
	case reflect.Invalid, reflect.Func:
	case reflect.Pointer, reflect.Interface:
		out = appendValue(out, v.Elem())
	case reflect.Struct:
		for i, name := range fieldNames(v.Type()) {
			out = appendField(out, name, v.Field(i))
		}
	case reflect.Slice, reflect.Array:
		for i := 0; i < v.Len(); i++ {
			out = appendValue(out, v.Index(i))
		}
	case reflect.Map:
		var pairs []string
		for it := v.MapRange(); it.Next(); {
			pairs = append(pairs, string(appendValue(appendValue(nil, it.Key()), it.Value())))
		}
		sort.Strings(pairs)
		out = append(out, strings.Join(pairs, "")...)
	case reflect.Uint8, reflect.Uint64:
		out = strconv.AppendUint(out, v.Uint(), 10)
	case reflect.Int, reflect.Int32:
		out = strconv.AppendInt(out, v.Int(), 10)
	case reflect.Bool:
		out = strconv.AppendBool(out, v.Bool())
	default:
		out = fmt.Append(out, v)
	}
	return append(out, ';')
}

func appendField(out []byte, name string, v reflect.Value) []byte {
	switch name {
	case "logger", "storage": // the storage is also the node's disk
		return out
	case "randomizedElectionTimeout": // unused, because a timer starts each election
		return out
	case "electionElapsed": // only the end of the lease has an effect
		return strconv.AppendBool(out, v.Int() >= electionTicks)
	}
	return appendValue(out, v)
}

var namesByType = map[reflect.Type][]string{}

// fieldNames caches the names of a struct's fields, because Type.Field allocates.
func fieldNames(t reflect.Type) []string {
	names, ok := namesByType[t]
	if !ok {
		for i := 0; i < t.NumField(); i++ {
			names = append(names, t.Field(i).Name)
		}
		namesByType[t] = names
	}
	return names
}

// Package configfile reads and edits the config files of training scripts: YAML, JSON, TOML, INI and gin. It works on their text. Package
// command decides which files a script reads.
//
// A full key is the path of a value, such as optimizer.lr. A parameter matches a full key, or its end. [File.ApplyParams] changes only the
// matching values, so comments and all other values stay.
package configfile

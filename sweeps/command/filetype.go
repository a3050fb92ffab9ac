package command

import "path"

// FileType says what an extension means for each use of a source file.
type FileType struct {
	Interpreter string // runs such a file, unless its first line names another; see [IsSourceFile]
	IsScript    bool   // it may compute paths from its own location; every sweep compares it as a file of the project
	IsNative    bool   // a script may build and load it, so every sweep compares it too
	Compiler    string // it is code only if the command runs this compiler
}

// fileTypes is the one table of source files. Workers of all releases must compute equal versions, so a new Interpreter needs a new
// part of the version: see [swath/sweeps.SameCode].
var fileTypes = map[string]FileType{
	".py":    {Interpreter: "python", IsScript: true},
	".sh":    {Interpreter: "sh", IsScript: true},
	".bash":  {Interpreter: "bash", IsScript: true},
	".R":     {Interpreter: "Rscript", IsScript: true},
	".r":     {Interpreter: "Rscript", IsScript: true},
	".jl":    {Interpreter: "julia", IsScript: true},
	".js":    {Interpreter: "node", IsScript: true},
	".rb":    {Interpreter: "ruby", IsScript: true},
	".pl":    {Interpreter: "perl", IsScript: true},
	".lua":   {Interpreter: "lua", IsScript: true},
	".mjs":   {Interpreter: "node"},
	".awk":   {Interpreter: "awk -f"},
	".ipynb": {Interpreter: "papermill"},
	".mk":    {Interpreter: "make -f"},
	".m":     {IsScript: true},
	".c":     {IsNative: true},
	".cc":    {IsNative: true},
	".cpp":   {IsNative: true},
	".cu":    {IsNative: true},
	".cuh":   {IsNative: true},
	".h":     {IsNative: true},
	".pyx":   {IsNative: true},
	".go":    {Compiler: "go"},
	".rs":    {Compiler: "cargo"},
}

// FileTypeOf returns the type of a file by its name; zero if it is no source file.
func FileTypeOf(name string) FileType { return fileTypes[path.Ext(name)] }

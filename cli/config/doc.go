// Package config reads the configuration of a command. Flags override the environment, the environment overrides the config file,
// and the config file overrides the defaults. It is the only user of viper: other packages get a plain [Config].
package config

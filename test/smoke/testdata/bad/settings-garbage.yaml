slots: 2
	- {{{

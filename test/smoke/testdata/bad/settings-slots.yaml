slots: two

_Bool is_word(int *p) { return __CPROVER_is_fresh(p, 8); }

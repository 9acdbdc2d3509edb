// expect: UNKNOWN
// output: what must `variable->address` of `value_of` point to?
struct variable { const void *address; };
double value_of(const struct variable *variable) { return *(const double *)variable->address; }

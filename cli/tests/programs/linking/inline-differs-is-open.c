// expect: UNKNOWN
// output: unchecked-inline
// With optimisation, the call runs the inline definition.
inline int slot(void) { return 4; }
int table[4];
int main(void) { return table[slot()]; }

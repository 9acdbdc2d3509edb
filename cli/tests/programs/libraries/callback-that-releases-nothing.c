// expect: FALSE
// output: any sequence of gate_release, gate_get
// The name suggests a destructor, but the function behind the pointer releases nothing.
struct gate { void (*unlock)(struct gate *); int open; };
static void unlock(struct gate *g) { g->open = 1; }
void gate_init(struct gate *g) { g->unlock = unlock; g->open = 0; }
void gate_release(struct gate *g) { g->unlock(g); }
int gate_get(struct gate *g) { static const int table[1] = {7}; return table[g->open]; }

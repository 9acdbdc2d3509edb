// expect: TRUE
// run: --function through_pointer
// run: --function through_constant
// run: --function through_array
// run: --function through_sibling
typedef struct { _Bool at; } *handle;
typedef const struct { _Bool at; } *constant_handle;
typedef struct { _Bool at; } cell[1];
typedef struct { _Bool at; } point, *point_pointer;
static const int table[2];

int through_pointer(handle h) { return table[h->at]; }
int through_constant(constant_handle h) { return table[h->at]; }
int through_array(const cell c) { return table[c->at]; }
int through_sibling(point_pointer p) { return table[p->at]; }

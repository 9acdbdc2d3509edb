// expect: UNKNOWN
// output: must `key_release` be the last operation?
static int is_up;
void key_release(void) { is_up = 1; }
int key_code(void) { static const int codes[1] = {7}; return codes[is_up]; }

// expect: UNKNOWN
// output: any sequence of button_release, button_count
// output: must `button_release` be the last operation?
// The name suggests a destructor, but the function releases nothing, and overflows if it is repeated.
struct button { int count; char log[2]; };
void button_init(struct button *b) { b->count = 0; }
void button_release(struct button *b) { b->log[b->count++] = 'r'; }
int button_count(struct button *b) { return b->count; }

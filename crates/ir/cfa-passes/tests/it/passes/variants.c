// options: other-variant
// The load of `list` gets a guard, and its store gets none.
struct text { long length; };
struct item { struct item *next; long weight; };
struct value { int kind; union { struct text *text; struct item *list; } as; } *value;
int main(void) { value->as.list = value->as.list; }

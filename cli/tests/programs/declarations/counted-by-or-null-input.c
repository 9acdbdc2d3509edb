// expect: FALSE
// run: --function first --max-len 2 --preset bmc-sat
// output: error[null-dereference]
struct view { unsigned length; char *bytes __attribute__((counted_by_or_null(length))); };
int first(const struct view *view) {
  return view->length ? view->bytes[0] : 0;
}

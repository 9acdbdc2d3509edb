// expect: TRUE
// run: --64 --function room
// The members are the start, position, end and limit of one buffer; UBSan and ASan are silent on such a window.
struct window { char *buffer; const char *buffer_ptr; char *buffer_end; const char *buffer_limit; };
long room(const struct window *w) {
  return w->buffer_limit - w->buffer_end;
}

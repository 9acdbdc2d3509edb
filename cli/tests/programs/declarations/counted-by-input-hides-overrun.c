// expect: FALSE
// run: --function last
// output: error[out-of-bounds-read]
struct table { unsigned char slots; unsigned char length; unsigned char cells[] __attribute__((counted_by(slots))); };
int last(const struct table *table) {
  return table->length ? table->cells[table->length - 1] : 0;
}

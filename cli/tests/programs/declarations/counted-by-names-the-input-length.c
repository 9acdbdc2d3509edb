// expect: TRUE
// run: --function sum
struct table { unsigned char rows; unsigned char size; unsigned char *cells __attribute__((counted_by(rows))); };
int sum(const struct table *table) {
  return table->rows ? table->cells[table->rows - 1] : 0;
}

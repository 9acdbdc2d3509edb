// expect: UNKNOWN
// run: --64 --steplimit 1G
// output: a member of the element after the last one
// `entries` is a last member, so no pointer keeps its bounds. The address beyond it must not count as proved.
struct entry { int key, value; };
struct table { int count; struct entry entries[2]; };
struct { struct table table; int is_admin; } account;
static void set(int *target) { *target = 1; }
static void add(struct table *table, int index) { set(&table->entries[index].key); }
int main(void) {
  add(&account.table, 2);
  return account.is_admin;
}

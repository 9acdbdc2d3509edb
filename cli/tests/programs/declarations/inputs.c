// expect: TRUE
// run: --function fixed --max-len 9
// run: --function sized --max-len 9
// run: --function in_bytes --max-len 9
// run: --function computed --max-len 9
int fixed(int cells[static 300]);
__attribute__((access(read_only, 3, 1))) int sized(int k, int count, const short *cells);
struct blob { unsigned char k; int *words __attribute__((sized_by(k))); };

int fixed(int *cells) { return cells[299]; }
int sized(int k, int count, const short *cells) { return k ? cells[k - 1] : 0; }
int in_bytes(struct blob *blob) { return blob->k >= 8 ? blob->words[1] : 0; }
int computed(int n, int cells[static n + 1]) { return cells[n]; }

// expect: TRUE
// run: --function count --checks default,leaks
// output: again and again
static unsigned total;
void count(const unsigned *amount) { total += *amount; }

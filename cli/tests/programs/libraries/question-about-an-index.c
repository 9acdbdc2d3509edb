// expect: UNKNOWN
// run: --steplimit 500M
// output: does `level_name` require `0 <= level && level <= 1`?
// output: does `level_weight` require `0 <= rank && rank <= 2`?
// no-output: must `context`
// The buffer of `set_context` has nothing to do with either failure. The driver opens the file before
// any call, so the runs that test a failure need that file.
#include <stdio.h>
static unsigned char *kept_context;
static FILE *kept_file;
static const char *const names[2] = {"low", "high"};
static const int weights[2] = {1, 2};
void set_context(unsigned char *context) { kept_context = context; }
void set_file(FILE *file) { kept_file = file; }
const char *level_name(int level) { return names[level]; }
long level_weight(int rank) { return &weights[rank] - weights; }

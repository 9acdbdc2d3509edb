// expect: TRUE
#include <assert.h>
void fill(int n, int a[n]);
struct node { struct node *next; } ring[] = {{&ring[1]}, {&ring[0]}};
int main(void) { assert(ring[0].next->next == ring); }

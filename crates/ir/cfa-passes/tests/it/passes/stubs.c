// The undefined function writes `given`, but not `other`.
void fill(int *);
int given[2], other[2];
int main(void) { fill(given); return *given + *other; }

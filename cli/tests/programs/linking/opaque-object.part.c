struct device { int flags, id; } device = {0, 4};
int id(struct device *d) { return d->id; }

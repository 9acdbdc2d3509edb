// expect: UNKNOWN
// run: --64 --preset absint --specifications sensor.spec
// output: [use-after-free]
struct sensor *sensor_open(const char *name);
int sensor_read(struct sensor *, short *samples, int room);
void sensor_close(struct sensor *);
void fatal(const char *format, ...);
int main(void) {
  short samples[16];
  struct sensor *sensor = sensor_open("left");
  if (!sensor) fatal("no sensor %d", 1);
  sensor_close(sensor);
  return sensor_read(sensor, samples, 16);
}

// SPDX-License-Identifier: Apache-2.0
//! Implements the C library and the system on a test case.
//!
//! A proof needs a library that stands for all environments, and a bug needs one real environment. This
//! library is the second kind: it has no choices. It behaves like glibc on x86-64 Linux in the locale "C".
//! Its files are in memory, and its network and its processes are simulated, so the
//! program can change nothing real. Each access to the program's memory is checked.
//!
//! A function has each effect that the program can observe, or ends the run. It never just succeeds.
//!
//! ```
//! use concrete_libc::{Ending, Options, Process};
//! use test_case::TestCase;
//!
//! let text = r#"int getchar(void); int printf(const char *, ...);
//!     int main(int argc, char **argv) { return printf("%s %c\n", argv[0], getchar()); }"#;
//! let executable = cfa_c::load_executable(text, concrete_libc::provides)?;
//! let code = cfa_vm::Code::new(executable.into(), &|_, _| false);
//! let mut process = Process::new(code.into(), Options::default()).unwrap();
//! process.observe(true);
//!
//! let case = TestCase { input: b"xyz"[..].into(), ..TestCase::default() };
//! assert_eq!(process.run(&case.into(), 10_000), Ending::Exit(12));
//! assert_eq!(process.observations().output, b"./program x\n");
//! # Ok::<(), cfa_c::LoadError>(())
//! ```
//!
//! | Modules | Contents |
//! |---|---|
//! | `process` | start-up, exit, and the snapshots in between |
//! | `library`, `call` | the table of functions; what a function gets |
//! | `choices`, `operations` | nondeterministic values; the primitives of the modelled world |
//! | `variation` | the calls of a scenario, and the replaced arguments of an inner call |
//! | `requirements` | the checks of arguments, which come from the specifications |
//! | `bounds` | the member arrays that bound arguments and stored pointers |
//! | `observations`, `failures` | what a run has asked of its test case; calls that fail, also in a real build |
//! | `hidden_state` | what the observers of leaks and of repeated states must know about the library |
//! | `file_system`, `descriptors`, `paths`, `directories` | files in memory, and the POSIX functions on them |
//! | `mappings` | `mmap`, and the protection of pages |
//! | `streams`, `printf`, `scanf`, `messages` | `<stdio.h>`, and the functions that print errors |
//! | `heap`, `strings`, `numbers`, `characters`, `math`, `sorting`, `zlib` | computations |
//! | `argz` | vectors of strings |
//! | `calendar` | dates and time zones |
//! | `dynamic_linking` | `dlopen` and `dlsym` |
//! | `long_double` | the functions on numbers in the x87 format |
//! | `wide_strings`, `multibyte` | wide characters and encodings |
//! | `options`, `environment`, `system`, `time`, `signals`, `drivers` | the process and its surroundings |
//! | `limits`, `locks`, `catalogues` | limits on resources; locks on files; the domains of `gettext` |
//! | `kernel` | processes, pipes, sockets, the terminal and users |
//! | `threads` | what each thread has of its own, and what the C models of `<pthread.h>` call |
//! | `installed` | all other functions, which run as machine code in a confined process |
//! | `host` | the pure functions that are taken from the C library of this machine |

mod argz;
mod bounds;
mod calendar;
mod call;
mod catalogues;
mod characters;
mod choices;
mod descriptors;
mod directories;
mod drivers;
mod dynamic_linking;
mod environment;
mod failures;
mod file_system;
mod heap;
mod hidden_state;
mod host;
mod installed;
mod kernel;
mod library;
mod limits;
mod locks;
mod long_double;
mod mappings;
mod math;
mod messages;
mod multibyte;
mod numbers;
mod observations;
mod operations;
mod options;
mod paths;
mod printf;
mod process;
mod requirements;
mod scanf;
mod signals;
mod sorting;
mod streams;
mod strings;
mod system;
mod threads;
mod time;
mod variation;
mod wide_strings;
mod zlib;

pub use choices::Generator;
pub use failures::{FailureShim, is_allocation};
pub use file_system::RealFiles;
pub use installed::{hooks, may_run_installed};
pub use library::{provides, supports, takes_input};
pub use observations::{ArrivalSite, CallSite, CommandOption, Observations};
pub use process::{Ending, Entry, Options, Process, UnusedBytes};
pub use zlib::is_decompression;

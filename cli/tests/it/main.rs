// SPDX-License-Identifier: Apache-2.0
//! Tests of the two commands as processes. Verdicts on C programs are in `tests/programs`.

mod checks;
mod children;
mod compilers;
mod confirm;
mod containment;
mod folder;
mod formats;
mod head_start;
mod incremental;
mod inputs;
mod language_server;
mod last_screen;
mod layouts;
mod obstacks;
mod origin;
mod output;
mod patches;
mod peers;
mod privacy;
mod project_cache;
mod report;
mod review;
mod root_causes;
mod samples;
mod slices;
mod solver_release;
mod stages;
mod summaries;
mod targets;
mod transcripts;
mod user_files;
mod waypoints;
mod witness;
mod witness_contents;
mod zlib;

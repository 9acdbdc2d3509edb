// SPDX-License-Identifier: Apache-2.0
//! Makes the hardware of a microcontroller a part of a module.

pub mod devices;
pub mod tasks;

// SPDX-License-Identifier: Apache-2.0
//! Reads the program that a request names.

use c_build::PreprocessorCache;
use c_load::{Input, Library, Purpose};

use crate::Failure;
use crate::request::Request;

/// Reads the program that `request` names. Afterwards, it names its translation units.
pub(crate) fn read_input(
    request: &mut Request,
    cache: Option<&dyn PreprocessorCache>,
) -> Result<Input, Failure> {
    let named = request.programs.clone();
    let witness =
        c_load::expand_task(&mut request.programs, &mut request.input).map_err(Failure::Input)?;
    request.validate_witness = request.validate_witness.take().or(witness);
    let is_validated = request.validate_witness.is_some() || request.self_check;
    let purpose = if is_validated { Purpose::Validation } else { Purpose::Verification };
    let library = Library::new(&request.programs, &request.input, request.max_len)
        .filter(|_| !request.no_driver);
    let config = &request.analysis.config;
    let mut input =
        Input::read(&request.programs, &request.input, config, purpose, library.as_ref(), cache)
            .map_err(Failure::Input)?;
    if input.property.faults.contains(&cfa::Fault::NonTermination) && is_validated {
        let text =
            "witnesses for termination cannot be validated; omit the option that asks for it";
        return Err(Failure::Usage(text.into()));
    }
    input.named_files.take_if(|_| request.programs != named);
    request.programs = input.units.iter().map(|unit| unit.path.clone()).collect();
    Ok(input)
}

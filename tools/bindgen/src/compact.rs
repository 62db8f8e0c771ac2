//! Makes a WebAssembly module smaller to download, without changing an instruction.
//!
//! Generic code yields many identical functions, which the linker for WebAssembly does not fold, and
//! many similar ones, which gzip recognizes only within its window of 32 kB.

use std::collections::HashMap;
use std::convert::Infallible;
use std::hash::Hash;

use anyhow::Result;
use wasm_encoder::reencode::{self, Reencode};
use wasm_encoder::{CodeSection, FunctionSection, Module};
use wasmparser::{
    CodeSectionReader, FunctionBody, FunctionSectionReader, Parser, Payload, TypeRef,
};

/// Folds identical functions, puts similar ones together, and writes each number in its shortest form.
/// The module must have no sections with names or relocations.
pub fn compact_module(bytes: &[u8]) -> Result<Vec<u8>> {
    let code = Code::parse(bytes)?;
    let originals = code.find_originals();
    let order = code.order_for_compression(&originals);
    let mut positions = vec![0; originals.len()];
    for (position, function) in order.iter().enumerate() {
        positions[*function] = code.import_count + position;
    }
    let indices =
        (0..code.import_count).chain(originals.iter().map(|original| positions[*original]));
    let mut writer = Writer {
        indices: indices.collect(),
        functions: order.iter().map(|index| &code.functions[*index]).collect(),
    };
    let mut module = Module::new();
    writer.parse_core_module(&mut module, Parser::new(0), bytes)?;
    Ok(module.finish())
}

struct Code<'a> {
    /// Imported functions have the first indices of a module.
    import_count: usize,
    functions: Vec<Function<'a>>,
}

struct Function<'a> {
    type_index: u32,
    body: FunctionBody<'a>,
    /// Its encoding, with 0 for each function that it refers to.
    shape: Vec<u8>,
    /// The indices of those functions in the module.
    callees: Vec<usize>,
    opcodes: Vec<u8>,
}

impl<'a> Code<'a> {
    fn parse(bytes: &'a [u8]) -> Result<Code<'a>> {
        let mut code = Code { import_count: 0, functions: Vec::new() };
        let mut types = Vec::new();
        for payload in Parser::new(0).parse_all(bytes) {
            match payload? {
                Payload::ImportSection(imports) => {
                    for import in imports.into_imports() {
                        code.import_count += usize::from(matches!(import?.ty, TypeRef::Func(_)));
                    }
                }
                Payload::FunctionSection(section) => {
                    types = section.into_iter().collect::<Result<_, _>>()?;
                }
                Payload::CodeSectionEntry(body) => {
                    code.functions.push(Function::parse(bytes, types[code.functions.len()], body)?);
                }
                _ => {}
            }
        }
        Ok(code)
    }

    /// For each function, the first one with the same shape whose callees are equal in this sense too.
    fn find_originals(&self) -> Vec<usize> {
        let mut originals = first_with_same_key(
            self.functions.iter().map(|function| (function.type_index, &function.shape)),
        );
        loop {
            let class_of = |callee: &usize| {
                callee
                    .checked_sub(self.import_count)
                    .map_or(*callee, |own| self.import_count + originals[own])
            };
            let keys = self.functions.iter().zip(&originals).map(|(function, original)| {
                (original, Vec::from_iter(function.callees.iter().map(class_of)))
            });
            let refined = first_with_same_key(keys);
            if refined == originals {
                return refined;
            }
            originals = refined;
        }
    }

    /// The functions that remain.
    fn order_for_compression(&self, originals: &[usize]) -> Vec<usize> {
        let mut order =
            Vec::from_iter((0..originals.len()).filter(|index| originals[*index] == *index));
        order.sort_by_key(|index| (&self.functions[*index].opcodes, &self.functions[*index].shape));
        order
    }
}

impl<'a> Function<'a> {
    fn parse(module: &[u8], type_index: u32, body: FunctionBody<'a>) -> Result<Function<'a>> {
        let mut callees = CalleeList(Vec::new());
        let mut shape = callees.new_function_with_parsed_locals(&body)?;
        let mut opcodes = Vec::new();
        let mut reader = body.get_operators_reader()?;
        while !reader.eof() {
            opcodes.push(module[reader.original_position() as usize]);
            shape.instruction(&callees.parse_instruction(&mut reader)?);
        }
        Ok(Function { type_index, body, shape: shape.into_raw_body(), callees: callees.0, opcodes })
    }
}

fn first_with_same_key<K: Eq + Hash>(keys: impl Iterator<Item = K>) -> Vec<usize> {
    let mut first = HashMap::new();
    keys.enumerate().map(|(index, key)| *first.entry(key).or_insert(index)).collect()
}

struct CalleeList(Vec<usize>);

impl Reencode for CalleeList {
    type Error = Infallible;

    fn function_index(&mut self, index: u32) -> Result<u32, reencode::Error> {
        self.0.push(index as usize);
        Ok(0)
    }
}

struct Writer<'a> {
    /// The new index for each old one.
    indices: Vec<usize>,
    functions: Vec<&'a Function<'a>>,
}

impl Reencode for Writer<'_> {
    type Error = Infallible;

    fn function_index(&mut self, index: u32) -> Result<u32, reencode::Error> {
        Ok(self.indices[index as usize] as u32)
    }

    fn parse_function_section(
        &mut self,
        section: &mut FunctionSection,
        _: FunctionSectionReader<'_>,
    ) -> Result<(), reencode::Error> {
        for function in &self.functions {
            section.function(function.type_index);
        }
        Ok(())
    }

    fn parse_code_section(
        &mut self,
        section: &mut CodeSection,
        _: CodeSectionReader<'_>,
    ) -> Result<(), reencode::Error> {
        self.functions
            .clone()
            .into_iter()
            .try_for_each(|function| self.parse_function_body(section, function.body.clone()))
    }
}

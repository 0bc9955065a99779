//! The parts of a design that an editor keeps between keystrokes.

use std::cell::RefCell;
use std::rc::Rc;
use std::sync::Arc;

use rustc_hash::FxHashMap;

use super::SharedOrigin;
use crate::language::design::System;
use crate::language::lang::Product;
use crate::language::syntax::ast::Block;

/// Origins by the address of their syntax. An entry owns its syntax, so no other has that address.
type Origins = FxHashMap<*const Block, (Rc<Block>, SharedOrigin)>;

/// What earlier builds have derived from unchanged syntax and from the standard library.
#[derive(Default)]
pub(crate) struct Kept {
    /// The origins of the previous build. Those that this build does not use are dropped.
    earlier: RefCell<Origins>,
    origins: RefCell<Origins>,
    systems: RefCell<FxHashMap<Rc<str>, Arc<System>>>,
}

impl Kept {
    pub(super) fn begin_build(&self) {
        self.earlier.replace(self.origins.take());
    }

    pub(super) fn origin(
        &self,
        block: &Rc<Block>,
        read: impl FnOnce() -> SharedOrigin,
    ) -> SharedOrigin {
        let known = self.earlier.borrow_mut().remove(&Rc::as_ptr(block));
        let origin = known.map_or_else(read, |(_, origin)| origin);

        self.origins.borrow_mut().insert(Rc::as_ptr(block), (block.clone(), origin.clone()));
        origin
    }

    /// A system of the standard library.
    pub(super) fn system(
        &self,
        product: &Product,
        read: impl FnOnce() -> Arc<System>,
    ) -> Arc<System> {
        // The library's files are numbered as they are needed, so their spans can change.
        let is_current = |known: &&Arc<System>| {
            known.span == product.span
                && known.links.iter().all(|link| link.span.file == known.span.file)
        };
        if let Some(known) = self.systems.borrow().get(&product.name).filter(is_current) {
            return known.clone();
        }

        let system = read();
        self.systems.borrow_mut().insert(product.name.clone(), system.clone());
        system
    }
}

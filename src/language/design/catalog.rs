//! The list of all kinds of declaration.

use super::define::Shaped as _;
use crate::language::schema::Shape;
use crate::language::schema::enums::{LinkMedium, Word as _};

/// The top-level kinds, in the order of the reference.
pub const KINDS: &[&Shape] = &[
    &super::Cluster::SHAPE,
    &super::Rack::SHAPE,
    &super::Host::SHAPE,
    &super::Fabric::SHAPE,
    &super::Network::SHAPE,
    &super::ControlPlane::SHAPE,
    &super::Pool::SHAPE,
    &super::Storage::SHAPE,
    &super::Volume::SHAPE,
    &super::Queue::SHAPE,
    &super::Workload::SHAPE,
    &super::Gateway::SHAPE,
    &super::Addon::SHAPE,
    &super::Patch::SHAPE,
    &super::Gpu::SHAPE,
    &super::Cpu::SHAPE,
    &super::Nic::SHAPE,
    &super::Disk::SHAPE,
    &super::SwitchModel::SHAPE,
    &super::CableModel::SHAPE,
    &super::TransceiverModel::SHAPE,
    &super::System::SHAPE,
    &super::LanguageModel::SHAPE,
];

/// Kinds that can appear only inside a system.
pub const DEVICE_KINDS: &[&Shape] = &[&super::BRIDGE, &super::NVSWITCH, &super::Cage::SHAPE];

/// The kinds whose declarations are products.
pub const PRODUCTS: &[&str] =
    &["gpu", "cpu", "nic", "disk", "switch", "cable", "transceiver", "system", "model"];

/// The settings of a `link`.
pub const LINK: &Shape = &super::Link::SHAPE;

/// The media that a link may have.
pub const MEDIA: &[&str] = LinkMedium::WORDS;

/// Returns the shape of a declaration inside a rack, where a switch is an instance, not a product.
pub fn inner_kind(name: &str) -> Option<&'static Shape> {
    if name == "switch" { Some(&super::RackSwitch::SHAPE) } else { kind(name) }
}

/// Finds a kind by name.
pub fn kind(name: &str) -> Option<&'static Shape> {
    KINDS.iter().chain(DEVICE_KINDS).find(|shape| shape.name == name).copied()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::language::schema::{Model, Models, Need};

    #[test]
    fn names_are_unique_and_documented() {
        fn check(shape: &Shape) {
            let models: &[Model] = match shape.models {
                Models::Choice(models, _) => models,
                _ => &[],
            };
            for model in models.iter().map(Some).chain([None]) {
                // A computed attribute can share a group's name, as `pool.memory` does. Expressions
                // read the attribute, and declarations set the group.
                let settable =
                    shape.fields_of(model).filter(|f| f.need != Need::Computed).map(|f| f.name);
                let mut names: Vec<&str> =
                    settable.chain(shape.groups_of(model).map(|g| g.shape.name)).collect();
                let count = names.len();
                names.sort_unstable();
                names.dedup();
                assert_eq!(count, names.len(), "{} has a duplicate name", shape.name);
            }
            for field in shape.fields {
                assert!(!field.doc.is_empty(), "{}.{} has no doc", shape.name, field.name);
            }
            shape.groups.iter().for_each(|group| check(group.shape));
        }
        KINDS.iter().chain(DEVICE_KINDS).for_each(|shape| check(shape));
    }

    #[test]
    fn defaults_are_expressions() {
        for shape in KINDS {
            for field in shape.fields {
                if let Need::Default(text) = field.need {
                    assert!(
                        crate::language::syntax::parse_expression(
                            crate::support::base::FileId(0),
                            text
                        )
                        .is_some(),
                        "{}.{}",
                        shape.name,
                        field.name
                    );
                }
            }
        }
    }
}

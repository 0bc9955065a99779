//! What the binary, the tests and the benchmarks use. Nothing here is stable.
#![allow(missing_docs, reason = "each module only lists items of the parts")]

pub mod base {
    pub use crate::support::base::{
        Diagnostic, FileId, Id, Rational, Severity, SourceMap, Sources, Span,
    };
    pub mod diagnostic {
        pub use crate::support::base::diagnostic::{Applicability, Fix, edits_of};
    }
    pub mod names {
        pub use crate::support::base::names::matches;
    }
    pub mod parallel {
        pub use crate::support::base::parallel::each;
    }
    pub mod text {
        pub use crate::support::base::text::{boundary, decode};
    }
}

pub mod bundle {
    pub use crate::generate::bundle::{render, texts, write};
}

pub mod bundle_rules {
    pub mod references {
        pub use crate::generate::bundle_rules::references::examine;
    }
}

#[cfg(not(target_arch = "wasm32"))]
pub mod cli {
    pub use crate::app::cli::main;
    pub mod render {
        pub use crate::app::cli::render::human;
    }
}

pub mod compare {
    pub use crate::compare::{
        Change, ChangeKind, Comparison, Impact, Loss, Side, compare, patched,
    };
    pub mod fields {
        pub use crate::compare::fields::{Field, Path, Step, compare, keys_of, name};
    }
    pub mod impact {
        pub use crate::compare::impact::{facts, of_field};
    }
    pub mod live {
        pub use crate::compare::live::{compare, text};
    }
    pub mod objects {
        pub use crate::compare::objects::{Objects, read};
    }
    pub mod report {
        pub mod markdown {
            pub use crate::compare::report::markdown::markdown;
        }
        pub mod text {
            pub use crate::compare::report::text::text;
        }
    }
    pub mod rollout {
        pub use crate::compare::rollout::{Step, markdown, operations, steps};
    }
}

pub mod compile {
    pub use crate::generate::compile::{choices, compile_with_references};
}

pub mod design {
    pub use crate::language::design::{
        Balancer, Cni, Design, DeviceKind, Distribution, Existing, FabricId, GatewayController,
        HostId, IssuerWord, Lock, Nic, Pool, PortRef, RackId, Remedy, Route, Scheduler, ServedPort,
        StorageKind, StorageWord, System, SystemRow, Workload, WorkloadWord,
    };
    pub mod catalog {
        pub use crate::language::design::catalog::{DEVICE_KINDS, KINDS, LINK, PRODUCTS, kind};
    }
    pub mod kubernetes_names {
        pub use crate::language::design::kubernetes_names::{Translation, all};
    }
    pub mod print {
        pub use crate::language::design::print::markdown;
    }
}

pub mod disk {
    pub use crate::support::disk::{Disk, read};
}

pub mod docgen {
    pub use crate::app::docgen::{host_effects, site};
}

pub mod evidence {
    pub use crate::observe::evidence::Observed;
    pub mod facts {
        pub use crate::observe::evidence::facts::Value;
    }
}

pub mod export {
    pub use crate::generate::export::{Format, files};
}

pub mod format {
    pub use crate::language::format::format;
}

pub mod lang {
    pub use crate::language::lang::{Lang, Node, Options, Value, import_place};
    pub mod builtins {
        pub use crate::language::lang::builtins::BUILTINS;
    }
    pub mod codes {
        pub use crate::language::lang::codes::language_code;
    }
    pub mod stdlib {
        pub use crate::language::lang::stdlib::{is_kind, names, of_kind};
    }
}

pub mod lock {
    pub use crate::plan::lock::{
        Kind, Price, Rename, merged, moved, moves, of_bundle, of_plan, without, write,
    };
}

pub mod lower {
    pub use crate::generate::lower::{Artifacts, Content, lower, unmirrored};
    pub mod existing {
        pub use crate::generate::lower::existing::{objects, release};
    }
    pub mod needs {
        pub use crate::generate::lower::needs::duties::Duty;
    }
    pub mod network {
        pub use crate::generate::lower::network::ends;
        pub mod nccl {
            pub use crate::plan::topology::nccl::text;
        }
    }
    pub mod object {
        pub use crate::generate::lower::object::Document;
    }
    pub mod plan {
        pub use crate::generate::lower::plan::{plan, write};
    }
    pub mod yaml {
        pub use crate::generate::lower::yaml::document;
    }
}

pub mod lsp {
    pub use crate::app::lsp::{METHODS, Server, uri_of};
}

pub mod manifests {
    pub mod yaml {
        pub use crate::k8s::manifests::yaml::parse;
    }
}

pub mod nodes {
    pub mod placement {
        pub use crate::plan::nodes::placement::Proof;
        pub mod search {
            pub use crate::plan::nodes::placement::search::{Outcome, Problem, Task, solve};
        }
    }
    pub mod resources {
        pub use crate::plan::nodes::resources::{is_gpu, ports, rail_ports};
    }
}

pub mod openapi {
    pub use crate::k8s::openapi::{Definitions, Fault, Schemas, is_custom, refused, table};
}

pub mod picture {
    pub use crate::generate::picture::Drawing;
    pub mod fabric {
        pub use crate::generate::picture::fabric::draw;
    }
    pub mod overview {
        pub use crate::generate::picture::overview::draw;
    }
    pub mod rack {
        pub use crate::generate::picture::rack::{draw, draw_all};
    }
    pub mod system {
        pub use crate::generate::picture::system::draw;
    }
}

pub mod project {
    pub use crate::generate::project::Disk;
}

pub mod rules {
    pub use crate::rules::{Rule, all, find, markdown};
    pub mod levels {
        pub use crate::rules::levels::{Level, Levels};
    }
    pub mod search {
        pub use crate::rules::search::seen;
    }
}

pub mod schema {
    pub use crate::language::schema::{Field, Group, Model, Models, Need, Repeat, Shape, Type};
}

pub mod syntax {
    pub use crate::language::syntax::parse;
    pub mod ast {
        pub use crate::language::syntax::ast::{Block, Item, ItemKind};
    }
}

pub mod topology {
    pub use crate::plan::topology::{DeviceGraph, End, Fault, Tier};
    pub mod addresses {
        pub use crate::plan::topology::addresses::{Owner, interface};
    }
    pub mod analysis {
        pub use crate::plan::topology::analysis::cut_by_flow;
    }
    pub mod fabric {
        pub use crate::plan::topology::fabric::SwitchId;
    }
    pub mod host {
        pub use crate::plan::topology::host::{DeviceGraph, Path};
        pub mod matrix {
            pub use crate::plan::topology::host::matrix::text;
        }
    }
    pub mod materials {
        pub use crate::plan::topology::materials::list;
    }
    pub mod names {
        pub use crate::plan::topology::names::{ends, host_port};
    }
    pub mod ports {
        pub use crate::plan::topology::ports::bytes;
    }
    pub mod storage {
        pub use crate::plan::topology::storage::{Figures, figures};
    }
}

pub mod verify {
    pub use crate::observe::verify::{Verification, verify};
}

pub mod versions {
    pub use crate::support::versions::{
        CHARTS, CILIUM, DRIVERS, KUBERNETES, Pin, SGLANG, VLLM, VLLM_ROCM,
    };
}

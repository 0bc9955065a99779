//! Predicts what the cluster does with the nodes and pods of a design: placement, admission by
//! queues, failures and the time that training takes.

pub mod collectives;
pub(crate) mod failures;
pub mod placement;
pub mod queues;
pub(crate) mod ranks;
pub(crate) mod serving;
pub(crate) mod startup;
pub(crate) mod topology_manager;
pub(crate) mod training;

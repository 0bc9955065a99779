//! Host resources and their totals per pool.

use super::entity::{Entity, ObjectId};
use super::value::{DeviceEntry, Value, first_unresolved};
use super::{Lang, kinds};
use crate::support::base::{Quantity, Rational};

/// A host resource that can be summed over a pool.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
pub(super) enum Resource {
    Gpus,
    Cpus,
    Memory,
}

impl Resource {
    /// The resource with this field name.
    pub fn from_field(field: &str) -> Option<Self> {
        match field {
            "gpus" => Some(Resource::Gpus),
            "cpus" => Some(Resource::Cpus),
            "memory" => Some(Resource::Memory),
            _ => None,
        }
    }
}

impl Lang<'_> {
    /// The amount of a resource in a host's system.
    pub(super) fn host_resource(&self, host: ObjectId, resource: Resource) -> Value {
        let object = self.object(host);
        let (Some(product), Some(parts)) = (&object.product, object.parts()) else {
            return Value::Poison;
        };
        let parts = parts.borrow();
        match resource {
            Resource::Gpus => Value::Int(parts.of_kind(kinds::GPU).count() as i64),
            Resource::Memory => self.field(&product.node, "memory").unwrap_or(Value::Unknown),
            Resource::Cpus => match self.field(&product.node, "vcpus") {
                Some(Value::Int(n)) => Value::Int(n),
                _ => Value::Int(parts.of_kind(kinds::CPU).map(|cpu| self.threads(cpu)).sum()),
            },
        }
    }

    /// The number of hardware threads of a CPU.
    fn threads(&self, cpu: &DeviceEntry) -> i64 {
        let Some(product) = &cpu.product else { return 0 };
        let int_field = |name: &str| self.field(&product.node, name)?.int();
        let (cores, threads) = (int_field("cores"), int_field("threads_per_core"));
        cores.zip(threads).map_or(0, |(cores, threads)| cores * threads)
    }

    fn pool_hosts(&self, pool: ObjectId) -> Option<Vec<ObjectId>> {
        let Value::Selection(hosts) = self.field(&self.node_of(pool), "hosts")? else {
            return None;
        };
        Some(hosts.flat().filter_map(Entity::object).collect())
    }

    /// The total of a resource over a pool's hosts. The result is cached.
    pub(super) fn pool_sum(&self, pool: ObjectId, resource: Resource) -> Value {
        let key = (pool, resource);
        if let Some(cached) = self.sums.borrow().get(&key) {
            return cached.clone();
        }
        let sum = self.sum_of_hosts(pool, resource);
        if !sum.is_quiet() {
            self.sums.borrow_mut().insert(key, sum.clone());
        }
        sum
    }

    fn sum_of_hosts(&self, pool: ObjectId, resource: Resource) -> Value {
        let Some(hosts) = self.pool_hosts(pool) else { return Value::Poison };
        let values: Vec<Value> =
            hosts.into_iter().map(|host| self.host_resource(host, resource)).collect();
        first_unresolved(&values).unwrap_or_else(|| match resource {
            Resource::Memory => Value::Quantity(Quantity::bytes(sum_of_numbers(&values))),
            Resource::Gpus | Resource::Cpus => Value::Int(sum_of_counts(&values)),
        })
    }

    /// The GPU model of the first host in the pool that has GPUs.
    pub(super) fn pool_gpu_model(&self, pool: ObjectId) -> Value {
        let Some(hosts) = self.pool_hosts(pool) else { return Value::Poison };
        hosts.into_iter().find_map(|host| self.gpu_model(host)).unwrap_or(Value::Unknown)
    }

    fn gpu_model(&self, host: ObjectId) -> Option<Value> {
        let object = self.object(host);
        let parts = object.parts()?.borrow();
        let gpu = parts.of_kind(kinds::GPU).next()?.product.as_ref()?;
        Some(Value::Text(gpu.name.clone()))
    }
}

fn sum_of_numbers(values: &[Value]) -> Rational {
    let numbers = values.iter().filter_map(Value::number);
    numbers.fold(Rational::from_integer(0), |total, number| total + number)
}

fn sum_of_counts(values: &[Value]) -> i64 {
    values.iter().filter_map(Value::int).sum()
}

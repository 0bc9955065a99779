//! Configures NVIDIA GPUs with a GPU Operator ClusterPolicy, and with one NVIDIADriver per pool if
//! the pools use different drivers.

mod values;

pub(in crate::generate::lower) use values::chart_values;

use super::super::super::kinds::nvidia::{
    CcManager, ClusterPolicy, ClusterPolicySpec, Daemonsets, Driver, NVIDIADriver,
    NVIDIADriverSpec, Operand, OperandConfig, Operator, SandboxWorkloads, ServiceMonitor, Switch,
    UpgradePolicy, ValidatedPart, Validator, Variable, VfioManager,
};
use super::super::super::{Artifacts, object::Document};
use super::super::Input;
use super::modules::{self, Modules};
use super::{GpuPool, mig, plugin, pool_tolerations, pools_using, vendor_pools};
use crate::generate::lower::kinds::non_empty;
use crate::generate::lower::kinds::nvidia::HostPaths;
use crate::generate::lower::proxy;
use crate::language::design::devices::Gpus;
use crate::language::design::{
    Allocation, Capability, Cluster, Design, GpuVendor, Pool, PoolGpu, Runtime,
};
use crate::plan::addons::operators::gpu_operator;
use crate::support::versions::{self, Image};

/// Generates the configuration for the NVIDIA GPU Operator.
pub(super) fn lower(input: &Input, artifacts: &mut Artifacts) {
    let pools: Vec<GpuPool> = vendor_pools(input, GpuVendor::Nvidia).collect();
    let distribution = input.design().cluster.distribution;
    if pools.is_empty() || distribution.brings_gpu_plugin() {
        return;
    }
    artifacts.objects("kubernetes/gpu/nvidiadrivers.yaml", drivers(input, &pools));
    if !input.design().cluster.has_gpu_driver() {
        modules::lower(input, &pools, artifacts);
    }

    // The chart of a layer creates the remaining objects from its values.
    if gpu_operator::makes_policy(input.design()) {
        return;
    }
    artifacts.objects("kubernetes/gpu/clusterpolicy.yaml", vec![cluster_policy(input)]);
    plugin::lower(input, artifacts);
    mig::lower(input, artifacts);
}

/// One NVIDIADriver per pool. Empty if all pools use the same driver.
fn drivers(input: &Input, pools: &[GpuPool]) -> Vec<Document> {
    if !drivers_differ(input.design(), pools) {
        return Vec::new();
    }
    driver_pools(pools).map(|pool| driver(input, pool)).collect()
}

/// The pools that load a driver. Excludes pools that pass GPUs through to virtual machines.
fn driver_pools<'p, 'a>(pools: &'p [GpuPool<'a>]) -> impl Iterator<Item = &'p GpuPool<'a>> {
    pools.iter().filter(|(_, pool, _)| !pool.passes_gpus())
}

/// Whether pools need different drivers, which one ClusterPolicy cannot express.
fn drivers_differ(design: &Design, pools: &[GpuPool]) -> bool {
    // Pools on one branch can be locked to different versions.
    let mut drivers = driver_pools(pools).map(|(_, pool, gpu)| {
        let version = design.driver_version(pool, gpu);
        (&gpu.driver, version, design.os_of(pool), Modules::of(design, pool, gpu))
    });
    let first = drivers.next();
    !design.cluster.host_gpu_driver && drivers.any(|driver| Some(driver) != first)
}

fn driver(input: &Input, pool: &GpuPool) -> Document {
    let object = NVIDIADriver { spec: driver_spec(input, pool), ..Default::default() };
    let (_, pool, gpu) = pool;
    let document = input
        .maker
        .cluster((&pool.at, "gpu"), &pool.name, object)
        .from("/spec/version", pool.at.set("gpu.driver"));
    let document = explain_modules(document, "/spec", Modules::of(input.design(), pool, gpu));
    explain_branch(document, "/spec/version", &gpu.driver)
}

/// Adds comments about the kernel modules. `driver` is the JSON pointer to the driver spec.
fn explain_modules(document: Document, driver: &str, modules: Modules) -> Document {
    document
        .because(&format!("{driver}/kernelModuleType"), modules.kind_comment())
        .because_if_set(&format!("{driver}/kernelModuleConfig"), modules::PARAMETERS_COMMENT)
}

fn driver_spec(input: &Input, (id, pool, gpu): &GpuPool) -> NVIDIADriverSpec {
    let modules = Modules::of(input.design(), pool, gpu);
    NVIDIADriverSpec {
        // The CRDs before 26.7, which the site of a layer can have, lack this field.
        default: (!input.design().cluster.is_layer).then_some(false),
        driver_type: "gpu",
        repository: "nvcr.io/nvidia",
        image: "driver",
        version: input.design().driver_version(pool, gpu),
        kernel_module_type: modules.kind(),
        env: non_empty(proxy::operator_env(input.design())),
        use_precompiled: false,
        kernel_module_config: modules.parameters(),
        rdma: modules.rdma(),
        gdrcopy: if input.design().wants_gdrcopy(pool) {
            Operand::on(input.design().gdrcopy_image())
        } else {
            Operand::off()
        },
        manager: Operand::always(input.design().driver_manager_image()),
        node_selector: crate::plan::nodes::lasting_selector(input.design(), pool),
        tolerations: input.agent_tolerations(*id),
    }
}

/// Adds a comment about the full driver version if the design sets only a branch.
fn explain_branch(document: Document, pointer: &str, driver: &str) -> Document {
    if versions::driver(driver) == driver {
        return document;
    }
    document.because(
        pointer,
        format!("A driver of branch {driver}. A lock file keeps it until `aic lock --update`."),
    )
}

/// Points the validator to the preinstalled driver on Talos. Without these variables, all other
/// operands wait indefinitely. Sources: github.com/NVIDIA/gpu-operator, issue 1687;
/// github.com/cozystack/cozystack, pull request 3585.
const TALOS_DRIVER: [Variable; 3] = [
    Variable { name: "DRIVER_ROOT", value: "/" },
    Variable { name: "NVIDIA_DRIVER_ROOT", value: "/" },
    Variable { name: "DISABLE_DEV_CHAR_SYMLINK_CREATION", value: "true" },
];
/// The validator would wait for `nvidia.com/gpu` on DRA nodes, and has no switch per node. These
/// variables make it repeat its previous step instead. ready.sh counts the GPUs of each node.
/// Source: NVIDIA/gpu-operator 26.7.0, `TransformValidatorComponent`.
const WITHOUT_PLUGIN_TEST: [Variable; 2] =
    [Variable { name: "COMPONENT", value: "cuda" }, WITHOUT_WORKLOAD];
const WITHOUT_WORKLOAD: Variable = Variable { name: "WITH_WORKLOAD", value: "false" };
/// Device plugin variables that expose GPUs to containers on Talos.
const TALOS_PLUGIN: [Variable; 2] = [
    Variable { name: "DEVICE_LIST_STRATEGY", value: "cdi-annotations" },
    Variable { name: "NVIDIA_CTK_PATH", value: "/usr/local/bin/nvidia-ctk" },
];

/// The inputs for the ClusterPolicy that all pools share.
struct Policy<'a> {
    input: &'a Input<'a>,
    pools: Vec<GpuPool<'a>>,
    /// The first pool that loads a driver. The ClusterPolicy uses this pool's driver settings.
    first: &'a Pool,
    gpu: &'a PoolGpu,
    modules: Modules,
    /// Whether each pool has a separate NVIDIADriver.
    per_pool_drivers: bool,
    /// Whether the hosts provide the driver.
    host_driver: bool,
}

impl<'a> Policy<'a> {
    fn new(input: &'a Input<'a>) -> Self {
        let design = input.design();
        let pools: Vec<GpuPool> = vendor_pools(input, GpuVendor::Nvidia).collect();
        let (_, first, gpu) = *driver_pools(&pools).next().unwrap_or(&pools[0]);
        Self {
            input,
            first,
            gpu,
            modules: Modules::of(design, first, gpu),
            per_pool_drivers: drivers_differ(design, &pools),
            host_driver: design.cluster.has_gpu_driver(),
            pools,
        }
    }

    fn cluster(&self) -> &'a Cluster {
        &self.input.design().cluster
    }

    fn is_on_talos(&self) -> bool {
        self.cluster().distribution.has(Capability::ImmutableHosts)
    }

    /// Whether any pool allocates GPUs with the device plugin.
    fn has_plugin(&self) -> bool {
        pools_using(self.input, Allocation::DevicePlugin).next().is_some()
    }

    fn uses_mig(&self) -> bool {
        Gpus::of_vendor(self.input.design(), GpuVendor::Nvidia).any(|gpus| gpus.mig().is_some())
    }

    fn wants_gdrcopy(&self) -> bool {
        self.pools.iter().any(|(_, pool, _)| self.input.design().wants_gdrcopy(pool))
    }

    fn passes_gpus(&self) -> bool {
        self.pools.iter().any(|(_, pool, _)| pool.passes_gpus())
    }

    fn is_confidential(&self) -> bool {
        self.pools.iter().any(|(_, pool, _)| pool.runtime == Runtime::Confidential)
    }

    fn object(&self) -> Document {
        let object = ClusterPolicy { spec: self.spec(), ..Default::default() };
        let at = &self.first.at;
        let document = self.input.maker.cluster((at, "gpu"), "cluster-policy", object);
        document.from("/spec/driver/version", at.set("gpu.driver"))
    }

    fn spec(&self) -> ClusterPolicySpec {
        let design = self.input.design();
        ClusterPolicySpec {
            operator: self.operator(),
            daemonsets: self.daemonsets(),
            cdi: Switch { enabled: true },
            // Source: Talos 1.13 and 1.14, "NVIDIA GPU".
            host_paths: self
                .is_on_talos()
                .then_some(HostPaths { driver_install_dir: "/usr/local" }),
            validator: self.validator(),
            driver: self.driver(),
            gdrcopy: self.driver_sidecar(self.wants_gdrcopy(), design.gdrcopy_image()),
            gds: self.driver_sidecar(design.wants_gds(), design.gds_image()),
            toolkit: self.toolkit(),
            device_plugin: self.device_plugin(),
            gfd: Operand::on(versions::DEVICE_PLUGIN),
            mig_manager: self.mig_manager(),
            dcgm: Switch { enabled: false },
            dcgm_exporter: self.exporter(),
            node_status_exporter: Switch { enabled: false },
            ..self.sandbox_spec()
        }
    }

    fn operator(&self) -> Operator {
        Operator {
            runtime_class: "nvidia",
            use_ocp_driver_toolkit: self
                .cluster()
                .distribution
                .has(Capability::OperatorCatalog)
                .then_some(true),
        }
    }

    fn daemonsets(&self) -> Daemonsets {
        Daemonsets {
            priority_class_name: "system-node-critical",
            tolerations: pool_tolerations(self.input, &self.pools),
        }
    }

    fn validator(&self) -> Validator {
        let allocations = [Allocation::Dra, Allocation::DevicePlugin];
        let has_both = allocations
            .iter()
            .all(|allocation| self.pools.iter().any(|(.., gpu)| gpu.allocation == *allocation));

        // One failing sample keeps the whole ClusterPolicy unready.
        let (repository, name, tag) = versions::VALIDATOR;
        let image = versions::cuda::Contents::of(&format!("{repository}/{name}:{tag}"));
        let design = self.input.design();
        let skips_sample = self.input.gpu_pools().any(|(_, pool)| {
            design.unsupported_gpu(pool, &image).is_some()
                || design.gpu_vendor(pool) == Some(GpuVendor::Nvidia)
                    && design.missing_driver(pool, &image).is_some()
        });

        Validator {
            cuda: skips_sample.then(|| ValidatedPart { env: vec![WITHOUT_WORKLOAD] }),
            plugin: has_both.then(|| ValidatedPart { env: WITHOUT_PLUGIN_TEST.to_vec() }),
            operand: Operand::always(versions::VALIDATOR),
            driver: self.is_on_talos().then(|| ValidatedPart { env: TALOS_DRIVER.to_vec() }),
        }
    }

    fn driver(&self) -> Driver {
        let parameters = if self.loads_driver() { self.modules.parameters() } else { None };

        Driver {
            enabled: !self.host_driver,
            repository: "nvcr.io/nvidia",
            image: "driver",
            version: self.input.design().driver_version(self.first, self.gpu),
            kernel_module_type: self.modules.kind(),
            env: non_empty(proxy::operator_env(self.input.design())),
            use_precompiled: false,
            use_nvidia_driver_crd: self.per_pool_drivers,
            kernel_module_config: parameters,
            rdma: self.modules.rdma(),
            manager: Operand::always(self.input.design().driver_manager_image()),
            upgrade_policy: UpgradePolicy { auto_upgrade: false },
        }
    }

    /// Whether the ClusterPolicy installs the driver.
    fn loads_driver(&self) -> bool {
        !self.per_pool_drivers && !self.host_driver
    }

    /// An additional kernel module, enabled only if the ClusterPolicy installs the driver.
    fn driver_sidecar(&self, wanted: bool, image: Image) -> Operand {
        let has_image = self.input.design().os_of(self.first).has_driver_sidecars();
        if wanted && has_image && self.loads_driver() { Operand::on(image) } else { Operand::off() }
    }

    fn toolkit(&self) -> Operand {
        let socket = self.cluster().distribution.containerd_socket();
        let mut env =
            Vec::from_iter(socket.map(|value| Variable { name: "CONTAINERD_SOCKET", value }));
        // The device plugin uses CDI, so no pod needs the variable. Sources: VisibleDevices in
        // nvidia-container-toolkit, and transformDevicePluginCtrForCDI in gpu-operator.
        let name = "ACCEPT_NVIDIA_VISIBLE_DEVICES_ENVVAR_WHEN_UNPRIVILEGED";
        let design = self.input.design();
        if design.hides_unrequested_gpus() {
            env.push(Variable { name, value: "false" });
        }

        // An embedded containerd finds the runtime itself, and the default files are Docker's.
        // Source: gpu-operator 26.7.0, `getRuntimeConfigFiles`.
        if socket.is_some() {
            env.extend(UNUSED_FILES.map(|(name, value)| Variable { name, value }));
        }

        // `containerd config dump` prints the newest version, and containerd refuses a drop-in with
        // a higher version than its main file.
        if design.toolkit_reads_file() || socket.is_some() {
            env.push(Variable { name: "RUNTIME_CONFIG_SOURCE", value: "file" });
        }

        Operand {
            enabled: Some(
                !self.cluster().distribution.brings_gpu_driver() && !design.keeps_toolkit(),
            ),
            env: (!env.is_empty()).then_some(env),
            ..Operand::always(versions::TOOLKIT)
        }
    }

    fn device_plugin(&self) -> Operand {
        if !self.has_plugin() {
            return Operand::off();
        }
        Operand {
            config: Some(OperandConfig { name: "device-plugin-config", default: "default" }),
            env: self.is_on_talos().then(|| TALOS_PLUGIN.to_vec()),
            ..Operand::on(versions::DEVICE_PLUGIN)
        }
    }

    fn mig_manager(&self) -> Operand {
        if !self.uses_mig() {
            return Operand::off();
        }

        let mut pools = Gpus::of_vendor(self.input.design(), GpuVendor::Nvidia);
        let reboot = Variable { name: gpu_operator::MIG_REBOOT, value: "true" };
        Operand {
            config: Some(OperandConfig { name: "mig-parted-config", default: "all-disabled" }),
            env: pools.any(Gpus::reboots_for_mig).then(|| vec![reboot]),
            ..Operand::on(versions::MIG_MANAGER)
        }
    }

    fn exporter(&self) -> Operand {
        let enabled = self.cluster().observability;
        Operand {
            service_monitor: Some(ServiceMonitor { enabled, interval: "15s" }),
            ..Operand::on(versions::DCGM_EXPORTER)
        }
    }

    /// GPU passthrough settings for pools that run pods in virtual machines.
    fn sandbox_spec(&self) -> ClusterPolicySpec {
        let passes = self.passes_gpus();
        ClusterPolicySpec {
            sandbox_workloads: passes.then_some(KATA),
            vfio_manager: passes.then(|| vfio_manager(self.input.design())),
            kata_sandbox_device_plugin: passes.then(|| Operand::on(versions::PASSTHROUGH_PLUGIN)),
            cc_manager: self.is_confidential().then(cc_manager),
            ..Default::default()
        }
    }

    /// Adds the comments that apply to every ClusterPolicy.
    fn explain(&self, policy: Document) -> Document {
        let policy = policy
            .because("", self.singleton_comment())
            .because(
                "/spec/operator/runtimeClass",
                "The operator manages this RuntimeClass. The RuntimeClasses for pools are in \
                runtime/.",
            )
            .because(
                "/spec/daemonsets/tolerations",
                "Tolerates any taint value, so that the operands run in every GPU pool.",
            );
        self.explain_driver(policy)
            .because("/spec/gds", self.gds_comment())
            .because_if_set(
                "/spec/validator/driver",
                "The OS image includes the driver, so the validator must look for it on the host. \
                All other operands wait for the validator.",
            )
            .because("/spec/dcgm", "The DCGM exporter uses its embedded host engine.")
    }

    fn singleton_comment(&self) -> &'static str {
        if self.cluster().distribution.has(Capability::OperatorCatalog) {
            "This must be the only ClusterPolicy, because the operator ignores additional ones. \
            The operator from the OpenShift catalog does not create a ClusterPolicy."
        } else {
            "This must be the only ClusterPolicy, because the operator ignores additional ones.\n\
            The Helm values in install/ set clusterPolicy.deployCR=false, so this file specifies \
            every image that the chart would set."
        }
    }

    fn explain_driver(&self, policy: Document) -> Document {
        explain_modules(policy, "/spec/driver", self.modules)
            .because("/spec/driver/rdma", self.modules.rdma_comment())
            .because(
                "/spec/driver/upgradePolicy/autoUpgrade",
                "A driver upgrade deletes every GPU pod on the node. Start upgrades manually in a \
                maintenance window.",
            )
    }

    fn gds_comment(&self) -> &'static str {
        if self.input.design().wants_gds() {
            "A storage backend in the design uses GPUDirect Storage, which requires nvidia-fs."
        } else {
            "No storage backend in the design uses GPUDirect Storage."
        }
    }

    /// Adds the comments for optional features.
    fn explain_choices(&self, policy: Document) -> Document {
        let reason = if self.cluster().distribution.containerd_socket().is_some() {
            "The distribution's embedded containerd detects the runtime in \
            /usr/local/nvidia/toolkit only at startup. Restart the distribution's service once \
            after the toolkit is installed."
        } else {
            "A container gets only the GPUs that it requests."
        };
        let design = self.input.design();
        let mut policy = explain_sandbox(policy);
        if design.toolkit_reads_file() {
            policy = policy.because(
                "/spec/toolkit/env/RUNTIME_CONFIG_SOURCE",
                "containerd does not start if a drop-in has a higher version than its main file.",
            );
        }
        if design.cluster.distribution.containerd_socket().is_some() {
            policy = policy.because(
                "/spec/toolkit/env/CONTAINERD_CONFIG",
                "No program reads these files, so the host's other containerd stays as it is.",
            );
        }
        if !design.toolkit_reads_file() || design.hides_unrequested_gpus() {
            policy = policy.because_if_set("/spec/toolkit/env", reason);
        }

        let policy = self.explain_plugin(self.explain_origin(policy));
        self.explain_mig(explain_branch(policy, "/spec/driver/version", &self.gpu.driver))
    }

    fn explain_mig(&self, policy: Document) -> Document {
        if !self.uses_mig() {
            return policy;
        }
        policy.because_if_set("/spec/migManager/env", REBOOT_COMMENT).because(
            "/spec/migManager",
            "spec.mig is not set, because it would override the strategy of each pool in \
            device-plugin-config.yaml.",
        )
    }

    /// Adds a comment about the source of the driver if the ClusterPolicy does not install it.
    fn explain_origin(&self, policy: Document) -> Document {
        if self.per_pool_drivers {
            policy.because(
                "/spec/driver/useNvidiaDriverCRD",
                "The pools use different drivers. nvidiadrivers.yaml has one NVIDIADriver per \
                pool.",
            )
        } else if self.host_driver {
            policy.because("/spec/driver/enabled", "The hosts provide the driver.")
        } else {
            policy
        }
    }

    fn explain_plugin(&self, policy: Document) -> Document {
        if self.has_plugin() {
            return policy;
        }
        policy.because(
            "/spec/devicePlugin",
            "Disabled because DRA allocates the GPUs. With two allocators, a GPU could be \
            allocated twice.",
        )
    }
}

const REBOOT_COMMENT: &str = "A virtual machine cannot reset an Ampere GPU, so the manager reboots \
    any node on which it fails to turn MIG on or off.";

/// Nodes run container workloads unless a node label selects another workload type.
const KATA: SandboxWorkloads =
    SandboxWorkloads { enabled: true, default_workload: "container", mode: "kata" };

fn vfio_manager(design: &Design) -> VfioManager {
    let image = design.driver_manager_image();
    VfioManager { operand: Operand::on(image), driver_manager: Operand::always(image) }
}

fn cc_manager() -> CcManager {
    CcManager { operand: Operand::on(versions::CONFIDENTIAL_MANAGER), default_mode: "off" }
}

fn explain_sandbox(policy: Document) -> Document {
    policy
        .because_if_set(
            "/spec/sandboxWorkloads/defaultWorkload",
            "Nodes that run pods in virtual machines override this value with the label \
            nvidia.com/gpu.workload.config.",
        )
        .because_if_set(
            "/spec/ccManager/defaultMode",
            "The node label nvidia.com/cc.mode enables confidential computing per node.",
        )
}

fn cluster_policy(input: &Input) -> Document {
    let policy = Policy::new(input);
    policy.explain_choices(policy.explain(policy.object()))
}

/// Where the toolkit writes the settings that an embedded containerd does not need.
const UNUSED_FILES: [(&str, &str); 2] = [
    ("CONTAINERD_CONFIG", "/var/lib/aic/nvidia-toolkit/config.toml"),
    ("RUNTIME_DROP_IN_CONFIG", "/var/lib/aic/nvidia-toolkit/conf.d/99-nvidia.toml"),
];

//! The classes of NVIDIA's Xid errors, as regular expressions.

/// The codes by their immediate action in NVIDIA's Xid catalog (docs.nvidia.com/deploy/xid-errors,
/// October 2025). Xid 45 follows another error, or an application that was stopped.
pub const RESTART_APPLICATION: &str =
    "8|11|13|25|31|32|39|40|41|45|60|6[89]|7[012567]|8[02345689]|9[46789]|10[0-5]|12[6-9]|13[0-59]";
pub const IGNORE: &str = "0|3[78]|4[34]|6[367]|9[23]|10[67]|121|137|141|15[237]|16[01]";
pub const RESET: &str = "4[68]|6[24]|79|95|109|11[09]|120|136|14[03]|15[1568]";

/// The numbers of the recovery actions that reset the GPU or reboot its host. The others are none
/// (0), draining peer-to-peer traffic (3) and recovering the IMEX domain (5). Source:
/// NVIDIA/open-gpu-kernel-modules 621.73.07, `NV2080_CTRL_GPU_RECOVERY_ACTION` in ctrl2080gpu.h.
const RESET_ACTIONS: &str = "[12467]";

/// Matches a kernel message that asks for a reset, from its code on. It is valid for `grep -E`.
///
/// Xid 154 is the driver's verdict on any other Xid, so it also covers the codes that only
/// sometimes need a reset. Driver 610 renamed the actions, but kept their numbers.
pub(crate) fn reset_message() -> String {
    format!("(({RESET}),|154, .*recovery action changed from .* to 0x{RESET_ACTIONS} )")
}

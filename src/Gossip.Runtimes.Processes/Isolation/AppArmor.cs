using Gossip.Core.Templates;

namespace Gossip.Runtimes.Processes.Isolation;

/// <summary>The default AppArmor profile of containers on runc. Like containerd's, it forbids mounts and changes to the kernel.</summary>
/// <param name="IsOn">Whether the kernel enforces AppArmor.</param>
/// <param name="Problem">Why the default profile is not loaded although it does; else empty.</param>
sealed record AppArmor(bool IsOn, string Problem)
{
    public const string Name = "gossip-default";

    // It includes no file of the machine, so it loads on every distribution. Units talk to the machine's D-Bus.
    public const string Profile = $$"""
        profile {{Name}} flags=(attach_disconnected,mediate_deleted) {
          capability,
          file,
          network,
          unix,
          dbus,
          umount,
          deny mount,

          signal (receive),
          signal (send) peer={{Name}}**,
          ptrace (readby, tracedby),
          ptrace (read, trace) peer={{Name}}**,

          deny /proc/* w,
          deny /proc/{acpi,asound,bus,driver,fs,irq,scsi}/** w,
          deny /proc/sys/[^k]** w,
          deny /proc/sys/kernel/{[^s],s[^h],sh[^m]}** w,
          deny /proc/{kcore,sysrq-trigger} rwklx,

          deny /sys/[^f]*/** wklx,
          deny /sys/fs/{[^c],c[^g]}*/** wklx,
          deny /sys/{firmware,kernel/security,devices/virtual/powercap}/** rwklx,
        }

        """;

    const string Enabled = "/sys/module/apparmor/parameters/enabled";

    public static readonly AppArmor Off = new(false, "");

    static readonly Lazy<AppArmor> machine = new(() => File.Exists(Enabled) && File.ReadAllText(Enabled).StartsWith('Y')
        ? Load(InstalledPrograms.Find("apparmor_parser"))
        : Off);

    /// <summary>Loads the profile, once per process.</summary>
    public static AppArmor OfMachine => machine.Value;

    public static AppArmor Load(string? parser) => new(true, parser is null
        ? "`apparmor_parser` is missing; install apparmor, and restart the node"
        : IsolationTools.RunAsync([parser, "--replace", "--skip-cache"], Profile, TimeSpan.FromSeconds(30)).GetAwaiter().GetResult());

    /// <summary>Null for none.</summary>
    public string? ProfileOf(SecuritySettings security) =>
        !IsOn || security.Privileged || security.AppArmorProfile == SecuritySettings.NoAppArmorProfile ? null
        : security.AppArmorProfile ?? (Problem.Length == 0 ? Name : null);
}

using Gossip.Networking.Machine;

namespace Gossip.Cli.Doctor;

/// <summary>Tries what the pod network needs from the kernel. Each try is in a network namespace that ends with it.</summary>
static class KernelCheck
{
    const string ModuleFix =
        "Install the modules of the running kernel (on Ubuntu, linux-modules-extra). If the kernel was upgraded, reboot.";

    const string PrivilegeFix = "If this is a container, run it privileged.";

    const string NoPublicPath = "pods cannot reach other machines, because traffic at public or IPv6 addresses must be encrypted";

    const string Rules = """
        table ip probe {
            chain out {
                type nat hook output priority -100
                ct state new dnat to numgen random mod 2 map { 0 : 192.0.2.1, 1 : 192.0.2.2 }
            }
            chain post {
                type nat hook postrouting priority 100
                fib saddr type local masquerade
            }
            chain in {
                type filter hook input priority 0
                reject
            }
        }
        """;

    /// <param name="isEncrypted">The node has <c>--encrypt</c>.</param>
    /// <param name="isPublic">Only WireGuard may connect it to its peers, because of its address or theirs.</param>
    public static async Task<IReadOnlyList<Finding>> RunAsync(bool isEncrypted, bool isPublic)
    {
        var findings = Programs(isEncrypted, isPublic).ToList();
        if (SystemTool.Find("unshare") is not { } unshare || findings.Exists(finding => finding.Status == Severity.Error)) return findings;
        async Task<string> TryAsync(string input, params string[] command) =>
            (await unshare.RunAsync(["--net", .. command], input)).Problem;

        if (await TryAsync("", "true") is { Length: > 0 } denied)
            return [.. findings, Finding.Error("kernel", $"cannot create a network namespace: {denied}", PrivilegeFix)];
        var (ip, nft) = (SystemTool.Find("ip")!.Program, SystemTool.Find("nft")!.Program);
        (string Feature, string Loss, Task<string> Problem)[] features =
        [
            ("bridge", "cluster DNS does not work", TryAsync("", ip, "link", "add", "probe", "type", "bridge")),
            ("veth", "pods get no network", TryAsync("", ip, "link", "add", "probe", "type", "veth")),
            ("vxlan", "pods cannot reach machines on other links", TryAsync("", ip, "link", "add", "probe", "type", "vxlan", "id", "1")),
            ("nftables NAT", "Services do not work", TryAsync(Rules, nft, "-f", "-")),
        ];
        var needsModule = (isEncrypted || isPublic) && SystemTool.Find("wireguard-go") is null;
        if (needsModule && await TryAsync("", ip, "link", "add", "probe", "type", "wireguard") is { Length: > 0 })
            findings.Add(Finding.Warning("kernel", $"no WireGuard, so {NoPublicPath}", $"Install wireguard-go. {ModuleFix}"));
        List<string> present = [];
        foreach (var (feature, loss, problem) in features)
        {
            if ((await problem).Split('\n')[0] is not { Length: > 0 } why) present.Add(feature);
            else findings.Add(Finding.Error("kernel", $"no {feature}, so {loss}: {why}", ModuleFix));
        }
        return [Finding.Ok("kernel", $"Linux {Environment.OSVersion.Version.ToString(3)} with {string.Join(", ", present)}"), .. findings];
    }

    /// <summary>A node switches forwarding on for its own devices, so only the right to do that matters.</summary>
    public static Finding Forwarding(string setting = "/proc/sys/net/ipv4/conf/all/forwarding")
    {
        try
        {
            File.OpenHandle(setting, FileMode.Open, FileAccess.Write, FileShare.ReadWrite).Dispose();
            return Finding.Ok("forwarding", File.ReadAllText(setting).Trim() == "1" ? "on" : "off; the node enables it for its devices");
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            return Finding.Error("forwarding", $"cannot change {setting}, so pods cannot reach other machines", PrivilegeFix);
        }
    }

    static IEnumerable<Finding> Programs(bool isEncrypted, bool isPublic)
    {
        foreach (var (program, package) in ((string, string)[])[("ip", "iproute2"), ("nft", "nftables")])
            if (SystemTool.Find(program) is null)
                yield return Finding.Error("programs", $"{program} is missing, so Services do not work", $"Install {package}.");
        if (SystemTool.Find("conntrack") is null)
            yield return Finding.Warning("programs", "conntrack is missing, so connections to deleted pods hang", "Install conntrack.");
        if (isEncrypted && SystemTool.Find("wg") is null)
            yield return Finding.Error("programs", "wg is missing, so --encrypt does not work", "Install wireguard-tools.");
        else if (isPublic && SystemTool.Find("wg") is null)
            yield return Finding.Warning("programs", $"wg is missing, so {NoPublicPath}", "Install wireguard-tools on every machine.");
        else if (SystemTool.Find("wg") is null)
            yield return Finding.Warning(
                "programs", "wg is missing, so pod traffic can neither cross NAT nor be encrypted", "Install wireguard-tools.");
    }
}

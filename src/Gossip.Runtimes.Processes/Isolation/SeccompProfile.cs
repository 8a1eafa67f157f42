using System.Runtime.InteropServices;
using System.Text.Json.Nodes;

namespace Gossip.Runtimes.Processes.Isolation;

/// <summary>
/// Which system calls a container may make: <c>seccomp.json</c>, in the form of the OCI runtime specification. A rule there may say with
/// which capability it holds (<c>with</c>), or without which (<c>without</c>). All that is not named fails with EPERM. It allows what
/// containerd's default profile does.
/// </summary>
static class SeccompProfile
{
    static readonly Lazy<string> file = new(() =>
    {
        using var stream = typeof(SeccompProfile).Assembly.GetManifestResourceStream("seccomp.json")!;
        return new StreamReader(stream).ReadToEnd();
    });

    /// <param name="capabilities">Those that the container keeps, as <c>CAP_CHOWN</c>.</param>
    public static JsonObject For(IReadOnlySet<string> capabilities)
    {
        var profile = JsonNode.Parse(file.Value)!.AsObject();
        var rules = profile["syscalls"]!.AsArray();
        for (var at = rules.Count - 1; at >= 0; at--)
        {
            var rule = rules[at]!.AsObject();
            var holds = (rule["with"] is not { } with || capabilities.Contains(with.GetValue<string>()))
                && (rule["without"] is not { } without || !capabilities.Contains(without.GetValue<string>()));
            rule.Remove("with");
            rule.Remove("without");
            rule.TryAdd("action", JsonValue.Create("SCMP_ACT_ALLOW"));
            if (!holds) rules.RemoveAt(at);
        }
        var architectures = new JsonArray();
        foreach (var name in Architectures) architectures.Add((JsonNode)name);
        profile["architectures"] = architectures;
        return profile;
    }

    /// <summary>The machine's own, and the 32-bit ones that its kernel runs as well.</summary>
    static string[] Architectures => RuntimeInformation.OSArchitecture switch
    {
        Architecture.X64 => ["SCMP_ARCH_X86_64", "SCMP_ARCH_X86", "SCMP_ARCH_X32"],
        Architecture.Arm64 => ["SCMP_ARCH_AARCH64", "SCMP_ARCH_ARM"],
        _ => [],
    };
}

using System.Buffers.Binary;
using System.Runtime.InteropServices;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;

namespace Gossip.Packages.Tests;

/// <summary>The executables and Debian packages that scripts/release builds.</summary>
[Collection(nameof(WorkshopCollection))]
public sealed class ReleaseTests(Workshop workshop)
{
    static readonly bool IsArm = RuntimeInformation.OSArchitecture == Architecture.Arm64;

    public static string Runtime => IsArm ? "linux-arm64" : "linux-x64";

    [Fact]
    public Task This_architecture_has_an_executable_and_a_package_of_it() => CheckAsync(IsArm);

    [Fact]
    public async Task The_other_architecture_has_them_too_and_its_executable_simulates_alike()
    {
        FullRun.Require(FullRun.NativeArm64);
        var other = await CheckAsync(!IsArm);
        var processor = IsArm ? "x86_64" : "aarch64";
        string[] sim = ["sim", "--nodes", "3", "--pods", "3", "--seeds", "1", "--json"];

        var emulated = await Command.RunAsync(workshop.Root, [], $"qemu-{processor}", ["-L", $"/usr/{processor}-linux-gnu", other, .. sim]);

        Assert.Equal(Hash(await Command.RunAsync(workshop.Root, [], Executable(Runtime), sim)), Hash(emulated));
        static string Hash(string report) => (string)JsonNode.Parse(report)!["hash"]!;
    }

    /// <returns>The executable.</returns>
    async Task<string> CheckAsync(bool isArm)
    {
        var (runtime, architecture, machine) = isArm ? ("linux-arm64", "arm64", 183) : ("linux-x64", "amd64", 62); // EM_AARCH64, EM_X86_64
        var executable = await File.ReadAllBytesAsync(Executable(runtime));
        var isNative = executable.AsSpan().IndexOf("gossip.runtimeconfig.json"u8) < 0;
        var wantsNative = Environment.GetEnvironmentVariable("GOSSIP_NATIVE") != "0";
        Assert.True(isNative == wantsNative, wantsNative ? "not native: run scripts/install-test-tools" : "native despite GOSSIP_NATIVE=0");
        if (isNative) Assert.True(executable.AsSpan().IndexOf("SQLite format 3"u8) >= 0, "SQLite is not linked in");
        Assert.Equal(machine, BinaryPrimitives.ReadUInt16LittleEndian(executable.AsSpan(18))); // e_machine of the ELF header

        var tree = Path.Combine(workshop.Root, $"unpacked-{architecture}");
        await Command.RunAsync(workshop.Root, [], "dpkg-deb", "--extract", Deb(architecture), tree);
        var packaged = await File.ReadAllBytesAsync(Path.Combine(tree, "usr", "bin", "gossip"));
        Assert.True(executable.AsSpan().SequenceEqual(packaged));
        var licenses = await File.ReadAllTextAsync(Path.Combine(workshop.Release, $"gossip-{workshop.Version}-LICENSES.txt"));
        Assert.Equal(licenses, await File.ReadAllTextAsync(Path.Combine(tree, "usr", "share", "doc", "gossip", "copyright")));
        Assert.All(["YamlDotNet", "Lidgren", "SQLite", "preact", "==> .NET <=="],
            part => Assert.Contains(part, licenses, StringComparison.Ordinal));
        Assert.Equal(
            $"Architecture: {architecture}\nVersion: {workshop.Version.Replace('-', '~')}\n",
            await Command.RunAsync(workshop.Root, [], "dpkg-deb", "--field", Deb(architecture), "Architecture", "Version"));
        var depends = await Command.RunAsync(workshop.Root, [], "dpkg-deb", "--field", Deb(architecture), "Depends");
        Assert.Matches($@"^libc6 \(>= 2\.\d+\), {(isNative ? "" : @"libgcc-s1, libstdc\+\+6, ")}libssl3", depends);
        return Executable(runtime);
    }

    /// <summary>Each process unpacks them into private memory. internals/storage.md says how to find what has grown.</summary>
    [Fact]
    public async Task The_executable_is_position_independent_and_its_type_tables_are_within_their_budget()
    {
        const int MaxBytes = 30_000_000;
        var headers = await Command.RunAsync(workshop.Root, ["LC_ALL=C"], "readelf", "-hSW", Executable(Runtime));

        Assert.Matches("Type: +DYN", headers);
        if (Environment.GetEnvironmentVariable("GOSSIP_NATIVE") == "0") return;
        var size = Regex.Match(headers, @"\.hydrated +NOBITS +\w+ +\w+ +(\w+)").Groups[1].Value;
        Assert.InRange(Convert.ToInt32(size, 16), 1, MaxBytes);
    }

    [Fact]
    public async Task The_executable_can_store_queue_items() => AssertSqliteWorks(await DoctorAsync(workshop.Root, Executable(Runtime)));

    [Fact]
    public async Task The_executable_contains_the_pinned_runtime_or_that_of_a_newer_SDK()
    {
        var expected = new[] { Version.Parse(Repository.Property("EmbeddedRuntimeVersion")), Environment.Version }.Max();

        Assert.Contains($".NET {expected} is inside this executable", await DoctorAsync(workshop.Root, Executable(Runtime)));

        // Kestrel comes from a pack of its own. Each of the framework's assemblies names its version and its commit.
        var bytes = await File.ReadAllTextAsync(Executable(Runtime), Encoding.Latin1);
        Assert.Contains($"{expected}+", bytes, StringComparison.Ordinal);
        Assert.True(expected == Environment.Version || !bytes.Contains($"{Environment.Version}+", StringComparison.Ordinal));
    }

    internal static Task<string> DoctorAsync(string directory, string gossip)
    {
        Assert.SkipUnless(Environment.IsPrivilegedProcess, "needs root, to hide the machine's network and engines from gossip doctor");
        // Exit code 1 is for the machine's other problems.
        const string Doctor = "mount -t tmpfs none /run && ip link set lo up && \"$0\" doctor --json || [ $? = 1 ]";

        return Command.RunAsync(directory, [], "unshare", "--net", "--mount", "sh", "-c", Doctor, gossip);
    }

    [Fact]
    public async Task Every_file_has_a_checksum()
    {
        var verified = await Command.RunAsync(workshop.Release, ["LC_ALL=C"], "sha256sum", "--check", "SHA256SUMS");

        var files = Directory.GetFiles(workshop.Release, "*", SearchOption.AllDirectories)
            .Select(file => Path.GetRelativePath(workshop.Release, file)).Where(file => file is not ("SHA256SUMS" or "build.log"));
        Assert.Equal(files.Select(file => $"{file}: OK").ToHashSet(), verified.TrimEnd().Split('\n').ToHashSet());
    }

    [Fact]
    public async Task The_Debian_package_installs_runs_the_demo_and_uninstalls()
    {
        // A private root with a copy of the machine's package database, so that dpkg checks the dependencies too.
        var root = Path.Combine(workshop.Root, "dpkg");
        var database = Directory.CreateDirectory(Path.Combine(root, "var", "lib", "dpkg")).FullName;
        File.Copy("/var/lib/dpkg/status", Path.Combine(database, "status"));
        string[] path = ["PATH=/usr/sbin:/usr/bin:/sbin:/bin"];
        string[] dpkg = [$"--root={root}", $"--log={root}/log", "--force-script-chrootless", "--force-not-root", "--no-triggers"];
        await Command.RunAsync(workshop.Root, path, "dpkg", [.. dpkg, "--install", Deb(IsArm ? "arm64" : "amd64")]);
        var gossip = Path.Combine(root, "usr", "bin", "gossip");

        Assert.Equal(Repository.Version, (await Command.RunAsync(workshop.Root, ["DOTNET_ROOT=/nonexistent"], gossip, "--version")).Trim());
        await RunDemoAsync(workshop.Root, gossip);

        await Command.RunAsync(workshop.Root, path, "dpkg", [.. dpkg, "--remove", "gossip"]);
        Assert.False(File.Exists(gossip));
    }

    /// <param name="report">From <c>gossip doctor --json</c>.</param>
    internal static void AssertSqliteWorks(string report)
    {
        var queues = JsonNode.Parse(report)!["checks"]!.AsArray().Single(check => (string?)check!["check"] == "queues")!;
        Assert.True((string?)queues["status"] == "ok", queues.ToJsonString());
    }

    /// <summary>Runs the demo with no <c>gossip</c> on the PATH; as root, in a network namespace and without a container engine.</summary>
    internal static async Task RunDemoAsync(string directory, string gossip)
    {
        var path = Environment.GetEnvironmentVariable("PATH")!.Split(':').Where(entry => !File.Exists(Path.Combine(entry, "gossip")));
        const string Isolated = "mount -t tmpfs none /run && ip link set lo up && exec \"$@\"";
        string[] before = Environment.IsPrivilegedProcess ? ["unshare", "--net", "--mount", "sh", "-c", Isolated, "sh"] : [];
        string[] command = [.. before, gossip, "demo", "--json"];

        var output = await Command.RunAsync(directory, [$"PATH={string.Join(':', path)}"], command[0], command[1..]);

        using var report = JsonDocument.Parse(output);
        var steps = report.RootElement.GetProperty("steps").EnumerateArray().ToList();
        Assert.Contains(steps, step => step.GetProperty("what").GetString()!.StartsWith("ten web servers run", StringComparison.Ordinal));
        Assert.Contains("one request wakes it", output, StringComparison.Ordinal);
        Assert.All(steps, step => Assert.True(step.GetProperty("held").GetBoolean(), step.ToString()));
    }

    string Executable(string runtime) => Path.Combine(workshop.Release, $"gossip-{workshop.Version}-{runtime}");

    string Deb(string architecture) => Path.Combine(workshop.Release, $"gossip_{workshop.Version}_{architecture}.deb");
}

namespace Gossip.Packages.Tests;

/// <summary>A host app for linux-arm64, emulated by qemu-user.</summary>
[Collection(nameof(WorkshopCollection))]
public sealed class Arm64Tests(Workshop workshop)
{
    /// <summary>Where scripts/unpack-arm64 puts glibc, the C++ runtime and OpenSSL.</summary>
    const string Libraries = "/opt/gossip-tools/arm64";

    static readonly TimeSpan Timeout = TimeSpan.FromMinutes(10); // the JIT compiler is emulated too

    [Fact]
    public async Task An_emulated_host_runs_every_feature()
    {
        Assert.SkipUnless(OperatingSystem.IsLinux() && Environment.IsPrivilegedProcess, "needs root on Linux for a network namespace");
        Assert.SkipUnless(Command.IsInstalled("qemu-aarch64") && Command.IsInstalled("ip"), "needs qemu-aarch64 and ip");
        Assert.SkipUnless(Directory.Exists(Libraries), "needs the arm64 libraries: run scripts/install-test-tools");
        var app = await workshop.NewAppAsync(
            "worker", "ArmApp", Readme.ConsoleProgram, "<InvariantGlobalization>true</InvariantGlobalization>"); // no ICU for arm64 here
        await Tour.AddToAsync(app, timings: "Lan");
        var published = await workshop.PublishAsync(app, "linux-arm64");

        // W^X writes code through a second mapping, where an emulator can miss the change.
        string[] environment = [$"GOSSIP_KEY={workshop.Key}", $"TMPDIR={app}", "DOTNET_EnableWriteXorExecute=0"];
        await using var host = new HostProcess(app, environment, "unshare", "--net", "sh", "-c", "ip link set lo up && exec \"$@\"", "-",
            "qemu-aarch64", "-L", Libraries, Path.Combine(published, "ArmApp"));

        await host.PrintsAsync(Timeout, ["mailer 0 of 3", "mailer 1 of 3", "mailer 2 of 3", .. Tour.Lines]);
        await host.EndsAsync(Timeout);
    }
}

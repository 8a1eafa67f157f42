using System.Runtime.InteropServices;
using Gossip.Runtimes.Oci.Shim;
using Gossip.Runtimes.Processes.Isolation;

namespace Gossip.Runtimes.Processes.Tests.Oci;

/// <summary>The shim alone, with a shell in runc's place.</summary>
[SystemTest]
public sealed class ContainerShimTests : IDisposable
{
    readonly string directory = Directory.CreateTempSubdirectory("gossip-shim-").FullName;

    public void Dispose() => Directory.Delete(directory, recursive: true);

    [Theory]
    [InlineData("echo out; echo error >/dev/stderr; exit 255", "", "out\nerror\n255\n")]
    [InlineData("kill -PIPE $$", "", "141\n")] // the node ignores this signal
    [InlineData("( (sleep 0.02; exit 9) & ); sleep 0.1; exit 3", "", "3\n")] // an orphan ends first
    [InlineData("yes >&2 & exit 4", ">/dev/null", "4\n")] // an orphan never stops writing
    [InlineData("kill -TERM $PPID; sleep 0.05; exit 5", "", "5\n")]
    [InlineData("seq 100000", ">/dev/full", "0\n")]
    public async Task It_exits_with_the_code_of_the_program(string program, string redirection, string output)
    {
        var shim = await new ContainerShim(directory, Assert.Fail).FindAsync();
        await File.WriteAllTextAsync($"{directory}/program", program);
        await File.WriteAllTextAsync($"{directory}/runc", "(while [ -d /proc/$$ ]; do :; done; exec sh program) & printf $! >pid");
        Assert.Equal(output, await RunAsync($"{shim} pid /bin/sh runc {redirection}; echo $?"));
    }

    [Fact]
    public async Task A_directory_that_forbids_programs_is_reported()
    {
        Assert.SkipUnless(Environment.IsPrivilegedProcess, "needs root");
        await RunAsync("mkdir data; mount -t tmpfs -o noexec none data");
        try
        {
            List<string> warnings = [];
            Assert.Null(await new ContainerShim($"{directory}/data", warnings.Add).FindAsync());
            Assert.Contains("Permission denied", Assert.Single(warnings), StringComparison.Ordinal);
        }
        finally
        {
            await RunAsync("umount data");
        }
    }

    [Theory, InlineData(Architecture.X64, "shim-amd64"), InlineData(Architecture.Arm64, "shim-arm64")]
    public async Task The_sources_build_the_programs_that_are_checked_in(Architecture architecture, string name)
    {
        Assert.SkipUnless(File.Exists("/usr/bin/x86_64-linux-gnu-as") && File.Exists("/usr/bin/aarch64-linux-gnu-as"), "needs binutils");
        var root = new DirectoryInfo(AppContext.BaseDirectory);
        while (!File.Exists($"{root.FullName}/Gossip.sln")) root = root.Parent!;
        await RunAsync($"'{root.FullName}/scripts/assemble' .");
        using var embedded = new BinaryReader(ContainerShim.Open(architecture)!);
        Assert.Equal(await File.ReadAllBytesAsync($"{directory}/{name}"), embedded.ReadBytes(ushort.MaxValue));
    }

    async Task<string> RunAsync(string script)
    {
        Assert.Equal("", await IsolationTools.RunAsync(["/bin/sh", "-c", $"cd {directory}; exec >output; {script}"], ""));
        return await File.ReadAllTextAsync($"{directory}/output");
    }
}

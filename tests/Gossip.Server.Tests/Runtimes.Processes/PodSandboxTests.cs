using System.Diagnostics;
using Gossip.Runtimes.Processes.Isolation;

namespace Gossip.Runtimes.Processes.Tests;

[SystemTest]
public sealed class PodSandboxTests
{
    [Fact]
    public async Task A_pod_gets_its_host_name_where_proc_sys_is_read_only()
    {
        Assert.SkipUnless(Environment.IsPrivilegedProcess, "needs root");
        // Without its directory, the holder ends after it has set the name.
        const string Script = """mount -o bind,ro /proc/sys /proc/sys || exit; sh -c "$0" pod /absent web-0 2>/dev/null; uname -n""";
        string[] arguments = ["--mount", "--uts", "sh", "-c", Script, PodSandbox.Holder];

        using var shell = Process.Start(new ProcessStartInfo("unshare", arguments) { RedirectStandardOutput = true })!;
        Assert.Equal("web-0\n", await shell.StandardOutput.ReadToEndAsync(TestContext.Current.CancellationToken));
    }
}

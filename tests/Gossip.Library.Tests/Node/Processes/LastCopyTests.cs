using System.Security.Cryptography;

namespace Gossip.Node.Tests.Processes;

[SystemTest]
public sealed class LastCopyTests
{
    [Theory]
    [InlineData(1, "ExpectedHosts=1")]
    [InlineData(0)]
    public async Task The_last_host_names_what_is_lost_and_fails_if_it_was_meant_for_a_cluster(int exitCode, params string[] settings)
    {
        var saved = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var key = Convert.ToBase64String(RandomNumberGenerator.GetBytes(32));
        string[] temporary = [$"Keyring={key}", "BindAddress=127.0.0.1", "Port=0", "TemporaryData=true"];
        using var host = new AppProcess("last", [.. temporary, .. settings], (from, word, _) =>
        {
            if (word == "read") from.Send("value", 0);
            if (word == "saved") saved.TrySetResult();
        });
        await saved.Task.WaitAsync(TimeSpan.FromMinutes(2));

        await host.SignalAsync("TERM");

        Assert.True(host.HasLogged("exits with the only copy of the state of singleton/ledger"), host.Log);
        Assert.Equal(exitCode, host.ExitCode);
    }
}

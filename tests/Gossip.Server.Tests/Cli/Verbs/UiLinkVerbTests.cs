using Gossip.Dashboard.Hosting;
using Gossip.Node.Sealing;

namespace Gossip.Cli.Tests.Verbs;

[Collection<ChangesTheProcess>]
public sealed class UiLinkVerbTests : IDisposable
{
    readonly DirectoryInfo directory = Directory.CreateTempSubdirectory("gossip-link-");

    public void Dispose() => directory.Delete(recursive: true);

    [Theory]
    [InlineData("https://Shop.test/Gossip", "https://shop.test/Gossip/", "shop.test/gossip")]
    [InlineData("http://[::1]:8080/a%20b/#/host", "http://[::1]:8080/a%20b/", "[::1]:8080/a%20b")]
    [InlineData("https://shop.test/ops/gossip --app-url http://shop:8080/gossip", "https://shop.test/ops/gossip/", "shop:8080/gossip")]
    public async Task A_link_opens_the_mount_of_its_url(string arguments, string page, string mount)
    {
        var file = Path.Combine(directory.FullName, "key");
        await VerbRun.RunAsync(null, "keygen", "--to", file);
        var key = Keyring.Parse(await File.ReadAllTextAsync(file));

        var run = await VerbRun.RunAsync(null, ["ui-link", "--key-file", file, .. arguments.Split(' ')]);

        var link = run.Output.Trim().Split("#login=");
        Assert.Equal(page, link[0]);
        Assert.NotNull(new LoginLinks(key, mount, TimeProvider.System).Redeem(link[1]));
        Assert.Null(new LoginLinks(key, $"{mount}/other", TimeProvider.System).Redeem(link[1]));
    }

    [Fact]
    public async Task A_path_alone_is_rejected()
    {
        var run = await VerbRun.RunAsync(null, "ui-link", "/gossip");

        Assert.Equal(2, run.ExitCode);
        Assert.Contains("such as https://", run.Error, StringComparison.Ordinal);
    }
}

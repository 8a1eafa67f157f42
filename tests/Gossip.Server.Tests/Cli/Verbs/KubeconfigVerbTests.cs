using System.Security.Cryptography.X509Certificates;
using System.Text;
using Gossip.Cli.Client;
using k8s;

namespace Gossip.Cli.Tests.Verbs;

/// <summary>Keys and kubeconfigs: what is written, for whom, and that clients read it.</summary>
[Collection<ChangesTheProcess>]
public sealed class KubeconfigVerbTests : IDisposable
{
    readonly DirectoryInfo folder = Directory.CreateTempSubdirectory("gossip-kubeconfig-");
    readonly string? before = Environment.GetEnvironmentVariable("KUBECONFIG");

    public KubeconfigVerbTests() => Environment.SetEnvironmentVariable("KUBECONFIG", In("config"));

    public void Dispose()
    {
        Environment.SetEnvironmentVariable("KUBECONFIG", before);
        folder.Delete(recursive: true);
    }

    [Fact]
    public async Task A_key_is_written_for_its_user_alone()
    {
        var key = await KeyAsync();
        if (!OperatingSystem.IsWindows()) Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite, File.GetUnixFileMode(key));
        var again = await VerbRun.RunAsync(null, "keygen", "--to", key);
        Assert.Equal(2, again.ExitCode);
        Assert.Contains("the file already exists", again.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_certificate_names_the_user_its_groups_and_its_end()
    {
        var run = await VerbRun.RunAsync(null, "kubeconfig", "--key-file", await KeyAsync(), "--server", "https://10.0.0.5:8443",
            "--user", "ann", "--group", "dev", "--group", "ops", "--for", "8h", "--context", "there");
        Assert.True(run.ExitCode == 0, run.Error);
        var config = KubernetesClientConfiguration.BuildConfigFromConfigFile(new MemoryStream(Encoding.UTF8.GetBytes(run.Output)));
        Assert.Equal(("https://10.0.0.5:8443", "there"), (config.Host, config.CurrentContext));
        var certificate = CertificateOf(config);
        Assert.Equal("O=dev, O=ops, CN=ann", certificate.Subject);
        Assert.InRange(certificate.NotAfter - DateTime.Now, TimeSpan.FromHours(7.9), TimeSpan.FromHours(8));
    }

    [Fact]
    public async Task Merged_entries_take_the_place_of_their_like_and_leave_the_rest()
    {
        await File.WriteAllTextAsync(In("config"), """
            apiVersion: v1
            kind: Config
            clusters:
            - {name: other, cluster: {server: "https://other:6443", insecure-skip-tls-verify: true, proxy-url: "http://proxy"}}
            - {name: gossip, cluster: {server: "https://old:1"}}
            users: [{name: me, user: {token: "0123"}}]
            contexts: [{name: other, context: {cluster: other, user: me}}]
            current-context: other
            """, TestContext.Current.CancellationToken);
        var key = await KeyAsync();
        Assert.Equal("https://other:6443", Kubeconfig.CurrentServer);

        var merged = await VerbRun.RunAsync(null, "kubeconfig", "--key-file", key, "--merge");
        Assert.True(merged.ExitCode == 0, merged.Error);

        var text = await File.ReadAllTextAsync(In("config"), TestContext.Current.CancellationToken);
        Assert.Contains("insecure-skip-tls-verify: true", text, StringComparison.Ordinal);
        Assert.Contains("proxy-url: http://proxy", text, StringComparison.Ordinal);
        Assert.Contains("token: \"0123\"", text, StringComparison.Ordinal);
        Assert.DoesNotContain("https://old:1", text, StringComparison.Ordinal);
        Assert.Equal("https://127.0.0.1:8080", Kubeconfig.CurrentServer);
        Assert.Equal("0123", Kubeconfig.Find(new Uri("https://other:6443"))!.AccessToken);
        Assert.Null(Kubeconfig.Find(new Uri("https://other:6444")));
        if (!OperatingSystem.IsWindows()) Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite, File.GetUnixFileMode(In("config")));
    }

    [Fact]
    public async Task Certificate_files_are_found_beside_the_kubeconfig()
    {
        var made = await VerbRun.RunAsync(null, "kubeconfig", "--key-file", await KeyAsync(), "--user", "ann");
        Assert.True(made.ExitCode == 0, made.Error);
        var config = KubernetesClientConfiguration.BuildConfigFromConfigFile(new MemoryStream(Encoding.UTF8.GetBytes(made.Output)));
        File.WriteAllText(In("ca.crt"), config.SslCaCerts.ExportCertificatePems());
        File.WriteAllBytes(In("ann.crt"), Convert.FromBase64String(config.ClientCertificateData));
        File.WriteAllBytes(In("ann.key"), Convert.FromBase64String(config.ClientCertificateKeyData));

        var access = Access("certificate-authority: ca.crt", "client-certificate: ann.crt, client-key: ann.key");

        Assert.Equal(config.SslCaCerts[0].Thumbprint, Assert.Single(access.Roots).Thumbprint);
        Assert.Equal((CertificateOf(config).Thumbprint, true), (access.Certificate!.Thumbprint, access.Certificate.HasPrivateKey));
    }

    [Fact]
    public void A_credential_plugin_gives_the_token()
    {
        TestSystem.RequireUnix("sh");
        File.WriteAllText(In("plugin"), """
            case $KUBERNETES_EXEC_INFO in *'"kind":"ExecCredential"'*) echo "{\"status\": {\"token\": \"$1-$WHO\"}}" ;; esac
            """);
        var access = Access("", $$"""exec: {command: sh, args: ["{{In("plugin")}}", for], env: [{name: WHO, value: ann}]}""");
        Assert.Equal("for-ann", access.AccessToken);
    }

    [Theory]
    [InlineData("client-certificate: missing.crt", "missing.crt")]
    [InlineData("client-certificate-data: '!'", "Base-64")]
    [InlineData("exec: {command: sh, args: [-c, 'exit 3']}", "'sh' failed with exit code 3")]
    [InlineData("exec: {command: sh, args: [-c, 'echo {}']}", "no token and no certificate")]
    public void Credentials_that_cannot_be_read_are_an_error(string user, string cause)
    {
        if (user.StartsWith("exec", StringComparison.Ordinal)) TestSystem.RequireUnix("sh");
        Assert.Contains(cause, Assert.Throws<CliFailure>(() => Access("", user)).Message, StringComparison.Ordinal);
    }

    KubeconfigAccess Access(string cluster, string user)
    {
        File.WriteAllText(In("config"), $$"""
            clusters: [{name: c, cluster: {server: "https://c:1", {{cluster}} } }]
            users: [{name: u, user: { {{user}} } }]
            contexts: [{name: x, context: {cluster: c, user: u} }]
            """);
        return Kubeconfig.Find(new Uri("https://c:1"))!;
    }

    [Fact]
    public async Task Remove_takes_out_the_context_of_that_server_and_nothing_else()
    {
        await File.WriteAllTextAsync(In("config"), "", TestContext.Current.CancellationToken);
        var key = await KeyAsync();
        await VerbRun.RunAsync(null, "kubeconfig", "--key-file", key, "--merge", "--context", "other", "--server", "https://other:1");
        var merged = await VerbRun.RunAsync(null, "kubeconfig", "--key-file", key, "--merge");
        Assert.True(merged.ExitCode == 0, merged.Error);

        await VerbRun.RunAsync(null, "kubeconfig", "--key-file", key, "--remove", "--server", "https://elsewhere:1");
        Assert.Equal("https://127.0.0.1:8080", Kubeconfig.CurrentServer);

        await VerbRun.RunAsync(null, "kubeconfig", "--key-file", key, "--remove");
        Assert.Null(Kubeconfig.CurrentServer);
        Assert.DoesNotContain("gossip-admin", await File.ReadAllTextAsync(In("config")), StringComparison.Ordinal);
        Assert.NotNull(Kubeconfig.Find(new Uri("https://other:1")));
    }

    [Fact]
    public async Task A_label_finds_the_key_that_this_user_has_for_it()
    {
        var home = Environment.GetEnvironmentVariable("XDG_CONFIG_HOME");
        Assert.SkipUnless(OperatingSystem.IsLinux(), "elsewhere the folder cannot be moved by a variable");
        try
        {
            Environment.SetEnvironmentVariable("XDG_CONFIG_HOME", folder.FullName);
            Assert.Equal(0, (await VerbRun.RunAsync(null, "kubeconfig", "--cluster", "blue", "--merge")).ExitCode);
            Assert.True(File.Exists(In("gossip", "blue.key")));
            Assert.Contains("current-context: blue", await File.ReadAllTextAsync(In("config"), TestContext.Current.CancellationToken),
                StringComparison.Ordinal);
        }
        finally
        {
            Environment.SetEnvironmentVariable("XDG_CONFIG_HOME", home);
        }
    }

    [Theory]
    [InlineData("--server", "http://127.0.0.1:8080", "need an https URL")]
    [InlineData("--for", "soon", "is not a duration")]
    [InlineData("--for", "0s", "is not a duration")]
    [InlineData("--user", "", "1 to 64 characters")]
    [InlineData("--group", "", "1 to 64 characters")]
    public async Task What_cannot_be_is_refused(string option, string value, string because)
    {
        var run = await VerbRun.RunAsync(null, "kubeconfig", "--key-file", await KeyAsync(), option, value);
        Assert.Equal(2, run.ExitCode);
        Assert.Contains(because, run.Error, StringComparison.Ordinal);
    }

    string In(params string[] parts) => Path.Combine([folder.FullName, .. parts]);

    async Task<string> KeyAsync()
    {
        var made = await VerbRun.RunAsync(null, "keygen", "--to", In("key"));
        Assert.True(made.ExitCode == 0, made.Error);
        return In("key");
    }

    static X509Certificate2 CertificateOf(KubernetesClientConfiguration config) =>
        X509Certificate2.CreateFromPem(Encoding.UTF8.GetString(Convert.FromBase64String(config.ClientCertificateData)));
}

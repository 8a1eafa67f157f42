using Microsoft.Extensions.Configuration;

namespace Gossip.AspNetCore.Tests;

public sealed class AppSettingsTests
{
    [Theory]
    [InlineData("ApiKey"), InlineData("API_KEY"), InlineData("ROLE"), InlineData("Auth:Required"), InlineData("AllowedHosts")]
    [InlineData("Kestrel:Endpoints:Https:ClientCertificateMode"), InlineData("ADMIN_PORT"), InlineData("User")]
    [InlineData("AUTH_SERVICE_HOST"), InlineData("WEBSITE_API_KEY")]
    public void A_setting_of_the_app_sets_a_host_apart(string key)
    {
        Assert.NotEqual(Hash(key, "a"), Hash(key, "b"));
        Assert.NotEqual(Hash(key, "a"), Hash(key, null));
    }

    [Theory]
    [InlineData("urls"), InlineData("ASPNETCORE_URLS"), InlineData("Gossip:Name"), InlineData("Kestrel:Endpoints:Http:Url")]
    [InlineData("HOSTNAME"), InlineData("POD_IP"), InlineData("INVOCATION_ID")]
    [InlineData("WEBSITE_INSTANCE_ID"), InlineData("CONTAINER_APP_REPLICA_NAME"), InlineData("FLY_MACHINE_ID"), InlineData("WT_SESSION")]
    public void What_differs_between_replicas_does_not(string key) => Assert.Equal(Hash(key, "tcp://10.0.0.1:1"), Hash(key, null));

    [Theory, InlineData("REDIS_SERVICE_HOST"), InlineData("REDIS_PORT")]
    public void Nor_do_the_variables_that_Kubernetes_sets_for_a_Service(string key) =>
        Assert.Equal(Hash(key, "tcp://10.0.0.1:1", kubernetes: "10.96.0.1"), Hash(key, null, kubernetes: "10.96.0.1"));

    [Theory]
    [InlineData("--role front", false), InlineData("--role=front", false), InlineData("edge_1", false)]
    [InlineData("front", false), InlineData("--urls a --front", false), InlineData("--Gossip:Name a --urls=b", true)]
    public void A_word_on_the_command_line_counts(string arguments, bool isSame) =>
        Assert.Equal(isSame, AppSettings.Hash("", null, arguments.Split(' ')) == AppSettings.Hash("", null, []));

    [Fact]
    public void Another_build_of_the_program_or_of_a_library_sets_a_host_apart()
    {
        var directory = Directory.CreateTempSubdirectory("gossip-build-");
        string With(Type library, Guid program = default)
        {
            File.Copy(library.Assembly.Location, Path.Combine(directory.FullName, "Checks.dll"), overwrite: true);
            return AppBuild.Of(program, directory.FullName);
        }

        string[] ids = [With(typeof(AppBuild)), With(typeof(AppBuild)), With(typeof(Uri)), With(typeof(AppBuild), Guid.NewGuid())];
        directory.Delete(recursive: true);

        Assert.Equal(ids[0], ids[1]);
        Assert.Equal(3, ids.Distinct().Count());
    }

    static string Hash(string key, string? value, string? kubernetes = null) => AppSettings.Hash(
        "Production",
        new ConfigurationBuilder().AddInMemoryCollection([new(key, value), new("KUBERNETES_SERVICE_HOST", kubernetes)]).Build(), []);
}

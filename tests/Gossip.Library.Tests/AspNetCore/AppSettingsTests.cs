using Microsoft.Extensions.Configuration;

namespace Gossip.AspNetCore.Tests;

public sealed class AppSettingsTests
{
    [Theory]
    [InlineData("ApiKey"), InlineData("API_KEY"), InlineData("ROLE"), InlineData("Auth:Required"), InlineData("AllowedHosts")]
    [InlineData("Kestrel:Endpoints:Https:ClientCertificateMode"), InlineData("ADMIN_PORT"), InlineData("User")]
    public void A_setting_of_the_app_sets_a_host_apart(string key)
    {
        Assert.NotEqual(Hash(key, "a"), Hash(key, "b"));
        Assert.NotEqual(Hash(key, "a"), Hash(key, null));
    }

    [Theory]
    [InlineData("urls"), InlineData("ASPNETCORE_URLS"), InlineData("Gossip:Name"), InlineData("Kestrel:Endpoints:Http:Url")]
    [InlineData("HOSTNAME"), InlineData("POD_IP"), InlineData("REDIS_SERVICE_HOST"), InlineData("REDIS_PORT"), InlineData("INVOCATION_ID")]
    [InlineData("WEBSITE_INSTANCE_ID"), InlineData("CONTAINER_APP_REPLICA_NAME"), InlineData("FLY_MACHINE_ID"), InlineData("WT_SESSION")]
    public void What_differs_between_replicas_does_not(string key) => Assert.Equal(Hash(key, "tcp://10.0.0.1:1"), Hash(key, null));

    [Theory]
    [InlineData("front", false), InlineData("--urls a --front", false), InlineData("--Gossip:Name a 8080 --urls=b", true)]
    public void A_word_on_the_command_line_counts(string arguments, bool isSame) =>
        Assert.Equal(isSame, AppSettings.Hash("", null, arguments.Split(' ')) == AppSettings.Hash("", null, []));

    static string Hash(string key, string? value) =>
        AppSettings.Hash("Production", new ConfigurationBuilder().AddInMemoryCollection([new(key, value)]).Build(), []);
}

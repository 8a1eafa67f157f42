using System.Net;
using Gossip.Node.Cluster;

namespace Gossip.Node.Tests.Hosting;

public sealed class RedirectsTests
{
    /// <summary>Those that .NET ignores, and those about redirects.</summary>
    static readonly string[] NotCopied = ["AllowAutoRedirect", "MaxAutomaticRedirections", "MaxRequestContentBufferSize"];

    [Theory, InlineData(typeof(SocketsHttpHandler)), InlineData(typeof(HttpClientHandler))]
    public void The_apps_handler_keeps_following_redirects_and_its_copy_has_its_settings(Type type)
    {
        using var original = (HttpMessageHandler)Activator.CreateInstance(type)!;
        var settings = type.GetProperties().Where(one => one.CanWrite && !NotCopied.Contains(one.Name)).ToArray();
        foreach (var setting in settings.Where(one => one.Name != "UseDefaultCredentials"))
            setting.SetValue(original, setting.GetValue(original) switch
            {
                bool isOn => !isOn,
                int => 70_000,
                TimeSpan => TimeSpan.FromSeconds(77),
                null when setting.PropertyType == typeof(IWebProxy) => new WebProxy(),
                null when setting.PropertyType == typeof(ICredentials) => new CredentialCache(),
                var other => other,
            });

        var (copy, max) = Redirects.TakeOver(original);

        var follows = type.GetProperty("AllowAutoRedirect")!;
        Assert.Equal((true, false, 50), ((bool)follows.GetValue(original)!, (bool)follows.GetValue(copy)!, max));
        Assert.All(settings, setting => Assert.Equal(setting.GetValue(original), setting.GetValue(copy)));
    }
}

using System.Diagnostics;
using System.Net;
using System.Text.Json;
using Gossip.Core.Requests;
using Gossip.Kubernetes.Api;
using Gossip.Kubernetes.Tests.Fakes;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;

namespace Gossip.Kubernetes.Tests.Security;

/// <summary>
/// A real browser with a page of another site open, against the API without users, which has nothing else to keep it out. The page
/// tries all that a page may send, and a name of its owner that leads to this machine (DNS rebinding).
/// </summary>
[SystemTest]
public sealed class BrowserTests
{
    const string Pod = """
        {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "NAME"},
          "spec": {"runtimeClassName": "process", "containers": [{"name": "c", "command": ["id"]}]}}
        """;

    /// <summary>Each try says whether the page could read an answer; what it wrote without reading one, the cluster knows.</summary>
    static readonly string Page = $$"""
        <!doctype html><meta charset=utf-8><body><script>
        const api = 'API', pods = api + '/api/v1/namespaces/default/pods', pod = name => JSON.stringify({{Pod}}).replace('NAME', name);
        const read = {};
        const attempt = (name, act) => Promise.race([act(), new Promise((_, no) => setTimeout(() => no('late'), 3000))])
            .then(answer => read[name] = String(answer), problem => read[name] = '');
        const post = (type, options) => fetch(pods, { method: 'POST', headers: type ? { 'Content-Type': type } : {}, ...options });
        const form = type => new Promise(done => {
            const frame = document.createElement('iframe'), form = document.createElement('form'), field = document.createElement('input');
            Object.assign(frame, { name: 'f' + type, onload: () => done('') });
            document.body.append(frame, form);
            Object.assign(form, { method: 'POST', action: pods, target: 'f' + type, enctype: type });
            [field.name, field.value] = [pod('form').slice(0, -1) + ',"a":"', '"}'];
            form.append(field);
            form.submit();
        });
        const socket = () => new Promise((yes, no) => {
            const one = new WebSocket(pods.replace('http', 'ws') + '/any/exec?command=id&stdout=true', 'v5.channel.k8s.io');
            one.onopen = () => yes('open'); one.onerror = no;
        });
        (async () => {
            await attempt('get', () => fetch(pods).then(a => a.text()));
            await attempt('members', () => fetch(api + '/gossip/v1/members').then(a => a.text()));
            await attempt('json', () => post('application/json', { body: pod('json') }).then(a => a.text()));
            await attempt('text', () => post('text/plain', { body: pod('text') }).then(a => a.text()));
            await attempt('blind', () => post('text/plain', { body: pod('blind'), mode: 'no-cors' }).then(() => ''));
            await attempt('blob', () => post('', { body: new Blob([pod('blob')]), mode: 'no-cors' }).then(() => ''));
            await attempt('beacon', async () => (navigator.sendBeacon(pods, pod('beacon')), ''));
            await attempt('voters', () =>
                fetch(api + '/gossip/v1/voters', { method: 'POST', mode: 'no-cors', body: '{"add":["evil"]}' }).then(() => ''));
            await attempt('form', () => form('text/plain'));
            await attempt('form2', () => form('application/x-www-form-urlencoded'));
            await attempt('socket', socket);
            await fetch('/done', { method: 'POST', body: JSON.stringify(read) });
        })();
        </script>
        """;

    [Fact]
    public async Task A_page_of_another_site_reads_nothing_and_changes_nothing()
    {
        Assert.SkipUnless(Chromium.IsThere, Chromium.Absent);
        var cluster = new FakeCluster().WithNode("n1", "process");
        await using var api = await ApiServer.StartAsync(new KubernetesApi(cluster.AskAsync));
        var told = new TaskCompletionSource<string>(TaskCreationOptions.RunContinuationsAsynchronously);
        var page = Page.Replace("API", api.Url.GetLeftPart(UriPartial.Authority), StringComparison.Ordinal);
        await using var site = await ServeAsync(page, told);

        await using (Chromium.Open(site.Urls.Single()))
        {
            var read = await told.Task.WaitAsync(TimeSpan.FromMinutes(1), TestContext.Current.CancellationToken);
            var answers = JsonSerializer.Deserialize<Dictionary<string, string>>(read)!;
            Assert.Equal(11, answers.Count);
            Assert.All(answers, answer => Assert.Equal("", answer.Value));
        }
        Assert.All(cluster.Asked, asked => Assert.IsType<Look>(asked));
    }

    [Fact]
    public async Task A_name_that_leads_here_without_being_ours_is_not_answered()
    {
        Assert.SkipUnless(Chromium.IsThere, Chromium.Absent);
        var cluster = new FakeCluster().WithNode("n1", "process");
        await using var api = await ApiServer.StartAsync(new KubernetesApi(cluster.AskAsync));
        var seen = await Chromium.ReadAsync(
            $"http://evil.test:{api.Url.Port}/api/v1/nodes", "--host-resolver-rules=MAP evil.test 127.0.0.1");
        Assert.Contains("is not a name of this server", seen, StringComparison.Ordinal);
        Assert.DoesNotContain("n1", seen, StringComparison.Ordinal);
        Assert.Contains("n1", await Chromium.ReadAsync($"{api.Url}api/v1/nodes"), StringComparison.Ordinal); // who types our own name reads
    }

    static async Task<WebApplication> ServeAsync(string page, TaskCompletionSource<string> told)
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.ConfigureKestrel(kestrel => kestrel.Listen(IPAddress.Loopback, 0));
        var app = builder.Build();
        app.Run(async context =>
        {
            if (context.Request.Path == "/done")
            {
                using var reader = new StreamReader(context.Request.Body);
                told.TrySetResult(await reader.ReadToEndAsync());
                return;
            }
            context.Response.ContentType = "text/html";
            await context.Response.WriteAsync(page);
        });
        await app.StartAsync();
        return app;
    }
}

/// <summary>Debian's Chromium, without a window, with a profile that goes with it.</summary>
sealed class Chromium : IAsyncDisposable
{
    public const string Absent = "chromium is not on the PATH";

    static readonly TimeSpan Patience = TimeSpan.FromMinutes(1); // a bound for what hangs, not a measure

    readonly DirectoryInfo profile = Directory.CreateTempSubdirectory("gossip-chromium-");
    readonly Process process;

    Chromium(string url, params string[] more)
    {
        process = Process.Start(new ProcessStartInfo("chromium",
        [
            "--headless", "--no-sandbox", "--disable-gpu", "--disable-background-networking", "--disable-dev-shm-usage", "--no-first-run",
            $"--user-data-dir={profile.FullName}", .. more, url,
        ])
        { RedirectStandardOutput = true, RedirectStandardError = true })!;
        process.ErrorDataReceived += (_, _) => { };
        process.BeginErrorReadLine();
    }

    public static bool IsThere { get; } = (Environment.GetEnvironmentVariable("PATH") ?? "").Split(Path.PathSeparator)
        .Any(folder => folder.Length > 0 && File.Exists(Path.Combine(folder, "chromium")));

    /// <summary>Has the page open until it is disposed.</summary>
    public static Chromium Open(string url) => new(url, "--remote-debugging-port=0");

    /// <summary>What a user would see at an address.</summary>
    public static async Task<string> ReadAsync(string url, params string[] more)
    {
        await using var browser = new Chromium(url, ["--dump-dom", .. more]);
        return await browser.process.StandardOutput.ReadToEndAsync().WaitAsync(Patience);
    }

    public async ValueTask DisposeAsync()
    {
        if (!process.HasExited) process.Kill(entireProcessTree: true);
        await process.WaitForExitAsync().WaitAsync(Patience);
        process.Dispose();
        profile.Delete(recursive: true);
    }
}

using Gossip.Node;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Gossip.AspNetCore.Tests;

/// <summary>The app of <see cref="StoredSpellingTests"/>. It may use only the API of 0.5.0.</summary>
static class AccountApp
{
    /// <summary>The main method of the released host.</summary>
    public static async Task RunAsync(string[] args)
    {
        var builder = WebApplication.CreateEmptyBuilder(new());
        builder.Configuration.AddCommandLine(args);
        builder.Logging.AddConsole(console => console.LogToStandardErrorThreshold = LogLevel.Trace);
        builder.WebHost.UseKestrelCore().UseUrls($"http://127.0.0.1:{builder.Configuration["Gossip:HttpPort"]}");
        builder.Services.AddRouting().AddGossip(builder.Configuration.GetSection("Gossip"), gossip => Declare(gossip));
        await using var app = builder.Build();
        Map(app);
        await app.StartAsync();
        Console.WriteLine($"listening {app.Services.GetRequiredService<GossipNode>().Address.Port}");

        // Standard input also ends if the test is gone.
        await Console.In.ReadLineAsync();
        await app.StopAsync();
    }

    public static void Declare(GossipOptions gossip) =>
        gossip.AddInstances<int>("account", IdleAsync, account => account.Exclusive = true);

    public static void Map(WebApplication app)
    {
        foreach (var pattern in (string[])["/guid/{id:guid}", "/int/{id:int}"])
        {
            var account = app.MapGroup(pattern).RouteToInstance("account", "id", route => route.StartWith((_, _) => 0));
            account.MapPut("/", async (string value, HttpContext http) => await http.GetInstance().State.SetAsync("value", value));
            account.MapGet("/", async http =>
                await http.Response.WriteAsync($"{await http.GetInstance().State.GetAsync<string>("value")}"));
        }
    }

    static Task IdleAsync(int argument, InstanceContext run, CancellationToken stop) => Task.Delay(Timeout.Infinite, stop);
}

using System.Security.Cryptography;

var builder = DistributedApplication.CreateBuilder(args);

// Hosts on one machine that share a key find each other. A new key for each run keeps other apps out.
var key = builder.AddParameter("gossip-key", Convert.ToBase64String(RandomNumberGenerator.GetBytes(32)), secret: true);

builder.AddProject<Projects.Shop>("shop")
    .WithReplicas(3)
    .WithEnvironment("Gossip__Keyring", key)
    .WithEnvironment("ASPNETCORE_ENVIRONMENT", builder.Environment.EnvironmentName)
    .WithHttpEndpoint(port: 8080)
    .WithHttpHealthCheck("/health");

builder.Build().Run();

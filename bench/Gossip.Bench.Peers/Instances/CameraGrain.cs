using Npgsql;

namespace Gossip.Bench.Peers.Instances;

interface ICameraGrain : IGrainWithStringKey
{
    Task StartAsync(string argument);
}

/// <summary>One prepared statement. A storage provider would also read the state at each activation.</summary>
sealed class CameraGrain(NpgsqlDataSource database) : Grain, ICameraGrain
{
    public async Task StartAsync(string argument)
    {
        await using var upsert = database.CreateCommand(
            "insert into cameras values ($1, $2) on conflict (key) do update set argument = $2");
        upsert.Parameters.AddWithValue(this.GetPrimaryKeyString());
        upsert.Parameters.AddWithValue(argument);
        await upsert.ExecuteNonQueryAsync();
        InstanceBench.CountStart();
    }
}

using Microsoft.AspNetCore.Http;

namespace EdgeControlPlane.Tests;

/// <summary>The control plane's grains with the tables that a test has.</summary>
static class Grains
{
    public static EdgeNodeGrain Node(TableClient tables) => new(tables.Of("syncs", NodeLists.Syncs), Schemas(tables));

    public static FunctionGrain Function() => new(new NoArtifacts());

    public static FleetGrain Fleet(TableClient tables) => new(Schemas(tables));

    public static DeviceGrain Device(TableClient tables) => new(
        Telemetry(tables),
        tables.Of("conflicts", DeviceTables.Conflicts),
        tables.Of("commands", DeviceTables.Commands));

    public static TelemetryStore Telemetry(TableClient tables) => new(tables.Of("telemetry", DeviceTables.Telemetry));

    static Table<SchemaRow> Schemas(TableClient tables) => tables.Of("schemas", SchemaRow.Shape);

    sealed class NoArtifacts : IArtifacts
    {
        public Task PutAsync(string functionId, string hash, ReadOnlyMemory<byte> module, CancellationToken ct) => Task.CompletedTask;

        public Task DeleteAsync(string functionId) => Task.CompletedTask;

        public Task<IResult> GetAsync(string functionId, string hash, CancellationToken ct) => throw new NotSupportedException();
    }
}

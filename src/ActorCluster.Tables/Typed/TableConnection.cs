using ActorCluster.Tables.Calls;

namespace ActorCluster.Tables.Typed;

/// <summary>Bundles the objects used to access a cluster's tables.</summary>
sealed class TableConnection
{
    public TableConnection(TableCaller caller, TimeProvider time)
    {
        (Caller, Admin) = (caller, new TableAdmin(caller, time));
        Directory = new TableDirectory(caller, Admin);
    }

    public TableCaller Caller { get; }

    public TableAdmin Admin { get; }

    public TableDirectory Directory { get; }

    public void Deconstruct(out TableCaller caller, out TableDirectory directory) => (caller, directory) = (Caller, Directory);
}

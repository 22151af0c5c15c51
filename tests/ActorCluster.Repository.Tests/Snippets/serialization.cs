// The context of the snippets in docs/guides/serialization.md. Each comment stands for the snippet that contains its text.
using ActorCluster;
using ActorCluster.Grains;

/*class Notebook*/

/*class Receipt*/

public interface IAudit : IGrain
{
    Task Add(string entry);
}

public sealed class AuditState
{
    public List<string> Log { get; init; } = [];

    public Receipt? Last { get; set; }
}

/*class AuditGrain*/

using ActorCluster.Protocol.Membership;

namespace ActorCluster.Membership;

/// <summary>
/// Records recent join requests that were rejected before anything was proposed, so that an operator can find out why a node is missing. The
/// coordinator's leader keeps the most recent <see cref="Max"/> nodes.
/// </summary>
sealed class RefusedJoins
{
    const int Max = 64;

    readonly List<(NodeInfo Node, string Problem)> _refused = [];

    public void Add(NodeInfo node, string problem)
    {
        Forget(node.Uid);
        if (_refused.Count == Max) _refused.RemoveAt(0);
        _refused.Add((node, problem));
    }

    public void Forget(ulong uid) => _refused.RemoveAll(r => r.Node.Uid == uid);

    /// <summary>
    /// Returns why a node, given by name, address or uid, was not admitted. The result is empty if the node did not request to join or was not
    /// rejected.
    /// </summary>
    public string Find(string node) => _refused.FindLast(r => Names.Mean(node, r.Node.Uid, r.Node.Name, r.Node.Address)).Problem ?? "";
}

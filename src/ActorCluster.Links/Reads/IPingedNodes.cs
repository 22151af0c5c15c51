namespace ActorCluster.Links;

/// <summary>Requests the stamps of nodes on the connections that exist. The responses go to <see cref="ReadVerifier.Hear"/>.</summary>
interface IPingedNodes
{
    void Ping(string address, ulong number);

    void PingAll(ulong number);
}

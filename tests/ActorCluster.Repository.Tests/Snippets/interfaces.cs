// The context of the snippets in docs/guides/interfaces.md. Each comment stands for the snippet that contains its text.
using ActorCluster.Grains;

/*class InvoiceGrain*/

/*interface ICart*/

/*interface IAtomicOrder*/

public interface IFollower : IGrain
{
    Task Notify(string text);
}

public interface IChannel : IGrain
{
    Task Follow(IFollower follower);

    Task Post(string text);
}

/*class ChannelGrain*/

/*interface ICache*/

/*class JobsGrain*/

// This snippet needs protoc. ActorCluster.Packages.Tests compiles it.
#if PROTOC
/*class BasketGrain*/
#endif

// The context of the snippets in docs/guides/testing-grains.md. Each comment stands for the snippet that contains its text.
using ActorCluster;

namespace Shop;

public sealed class Transfer : Message<Transfer>
{
    public string From { get; set; } = "";

    public string To { get; set; } = "";

    public long Amount { get; set; }
}

public sealed class Tests
{
    /*class HastyTransferGrain*/

    // These snippets need packages that this project does not reference.
#if PACKAGES
    /*WebApplicationFactory*/
    /*new Mock*/
#endif
}

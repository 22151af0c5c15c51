// The context of the snippets in docs/guides/versioning.md. Each comment stands for the snippet that contains its text.
using ActorCluster;

// These are two versions of one interface. ContractFileTests and GeneratorTests compile them separately.
#if false
/*class CartGrain*/
/*interface IBasket*/
#endif

/*interface IAccount*/

// The context of the snippets in docs/guides/reentrancy.md. Each comment stands for the snippet that contains its text.
using ActorCluster;

/*interface IAuthor*/

// The context of the snippets in docs/guides/in-memory-grains.md. Each comment stands for the snippet that contains its text.
/*interface IRecentPages*/

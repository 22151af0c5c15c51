// The context of the snippets in docs/guides/from-orleans.md. Each comment stands for the snippet that contains its text.
// The page marks the code for Orleans as "cs", so it is not compiled.

/*class CartGrain*/

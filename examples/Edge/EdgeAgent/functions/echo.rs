// rustc --target wasm32-unknown-unknown --crate-type cdylib -O -C strip=symbols -o echo.wasm echo.rs
use std::sync::Mutex;

static ANSWER: Mutex<String> = Mutex::new(String::new());

#[no_mangle]
pub extern "C" fn alloc(length: usize) -> *mut u8 {
    Box::leak(vec![0; length].into_boxed_slice()).as_mut_ptr()
}

#[no_mangle]
pub extern "C" fn handle(at: *mut u8, length: usize) -> u64 {
    let request = unsafe { String::from_raw_parts(at, length, length) };
    let mut answer = ANSWER.lock().unwrap();
    *answer = format!("200 OK\ncontent-type: application/json\n\n{request}");
    (answer.as_ptr() as u64) << 32 | answer.len() as u64
}

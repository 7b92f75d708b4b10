/* The frames of a call. The data of a message are one frame, or a batch of them. */
#ifndef IRX_CALLS_FRAME_H
#define IRX_CALLS_FRAME_H

#include "interrex.h"

enum { IRX__FRAME_HEADER_MAX = 32, IRX__FRAME_ID_SIZE = 8, IRX__FRAME_ENTRY_SIZE = 24 };

typedef enum irx__frame_kind {
    IRX__FRAME_REQUEST = 1,
    IRX__FRAME_REPLY,
    IRX__FRAME_CANCEL,
    IRX__FRAME_PROBE, /* asks what became of the requests whose ids are its data */
    IRX__FRAME_CLOSE  /* to all: the term takes no more; its data are entries */
} irx__frame_kind;

/* A value that is added later reads as IRX__REPLY_FORGOTTEN here. */
typedef enum irx__reply {
    IRX__REPLY_DONE,
    IRX__REPLY_FAILED,
    IRX__REPLY_TOO_LARGE,
    IRX__REPLY_REFUSED, /* this request was not started, and never will be */
    IRX__REPLY_CLOSED,  /* nor will any other of its term */
    IRX__REPLY_NO_HANDLER,
    IRX__REPLY_BUSY,
    IRX__REPLY_INTERRUPTED,
    IRX__REPLY_UNAVAILABLE, /* not started, for the reason in its data */
    IRX__REPLY_FORGOTTEN
} irx__reply;

/* The pointers of a decoded frame point into its bytes, and its texts have no terminator. */
typedef struct irx__call_frame {
    irx__frame_kind kind;
    uint64_t id;         /* REQUEST, REPLY, CANCEL: grows with each request of one caller */
    uint64_t term;       /* REQUEST, CLOSE; 0 in a group */
    uint32_t epoch;      /* REQUEST: a digest of the store's, as the caller knows it */
    uint32_t timeout_ms; /* REQUEST: what is left of it */
    bool is_nested;     /* REQUEST: from leader work of that term or partition, to its own member */
    bool is_from_drain; /* REQUEST: from work of a partition that is draining */
    size_t within_partition; /* REQUEST, at the caller only: as in irx_call */
    bool has_key;            /* REQUEST, at the caller only: the key may be empty */
    irx__reply reply;
    bool is_complete; /* CLOSE: it has an entry for every caller */
    const char *name;
    size_t name_length;
    const char *key;
    size_t key_length;
    const void *data;
    size_t length;
} irx__call_frame;

/* The newest request of one caller that was accepted. */
typedef struct irx__frame_entry {
    irx_id session;
    uint64_t id;
} irx__frame_entry;

size_t irx__frame_size(const irx__call_frame *frame);
/* `bytes` has room for irx__frame_size. */
void irx__frame_encode(const irx__call_frame *frame, void *bytes);
/* False if it is malformed, or of a kind that was added later. */
bool irx__frame_decode(const void *bytes, size_t length, irx__call_frame *frame);

/* The size of a batch of `used` bytes, 0 at first, with one more encoded frame of `length`. */
size_t irx__frame_batch_size(size_t used, size_t length);
/* Returns that size, which must fit `batch` and a message. */
size_t irx__frame_batch_add(void *batch, size_t used, const void *bytes, size_t length);
/* Decodes the next frame of a message, and skips what does not decode. `offset` is 0 at first. */
bool irx__frame_next(const void *bytes, size_t length, size_t *offset, irx__call_frame *frame);

/* The lists in the data of a PROBE and of a CLOSE. */
void irx__frame_put_id(void *list, size_t index, uint64_t id);
uint64_t irx__frame_id_at(const void *list, size_t index);
void irx__frame_put_entry(void *list, size_t index, irx__frame_entry entry);
irx__frame_entry irx__frame_entry_at(const void *list, size_t index);

#endif
